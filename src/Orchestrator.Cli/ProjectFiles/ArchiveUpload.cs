using System.Globalization;
using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;

namespace Orchestrator.Cli.ProjectFiles;

/// <summary>Sends a large archive of project files to the servers.</summary>
internal static class ArchiveUpload
{
    /// <param name="isRepeated">True if the leader may have a beginning of the archive.</param>
    public static async Task<UploadFilesResponse> SendAsync(
        Session session, string stack, string path, byte[] archive, bool isRepeated, CancellationToken cancellation)
    {
        using var call = new ProjectUploads.ProjectUploadsClient(session.Servers)
            .Upload(cancellationToken: cancellation);
        var (requests, digest) = (call.RequestStream, ByteString.CopyFrom(SHA256.HashData(archive)));
        await requests.WriteAsync(new UploadFilesRequest { Stack = stack, Path = path, Digest = digest }, cancellation);
        var kept = isRepeated ? await ReadKeptAsync(call.ResponseHeadersAsync, cancellation) : 0;
        var skipped = kept <= archive.Length ? kept : 0;
        await requests.WriteAsync(new UploadFilesRequest { Skipped = skipped }, cancellation);
        for (var at = skipped; at < archive.Length; at += FileLimits.PartBytes)
        {
            var length = Math.Min(FileLimits.PartBytes, archive.Length - at);
            var part = UnsafeByteOperations.UnsafeWrap(archive.AsMemory(at, length));
            await requests.WriteAsync(new UploadFilesRequest { Part = part }, cancellation);
        }
        await requests.CompleteAsync();
        return await call;
    }

    private static async Task<int> ReadKeptAsync(Task<Metadata> headers, CancellationToken cancellation)
    {
        var said = (await headers.WaitAsync(cancellation)).GetValue(FileLimits.KeptHeader);
        return int.TryParse(said, NumberStyles.None, CultureInfo.InvariantCulture, out var kept) ? kept : 0;
    }
}

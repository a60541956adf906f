using Grpc.Core;
using Orchestrator.BuildContexts;
using Orchestrator.Engine;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Sends files into a directory of the client.</summary>
internal sealed class DirectoryOutput(ContextSource source, AsyncDuplexStreamingCall<FilePacket, FilePacket> call)
{
    // The client demands that the files of a directory follow it at once.
    private readonly List<ContextFile> _files =
        [.. source.Files.OrderBy(file => file.Path.ToString(System.Text.Encoding.Latin1).Replace('/', '\0'),
            StringComparer.Ordinal)];

    /// <returns>The number of bytes of content.</returns>
    public async Task<long> SendAsync(CancellationToken stop)
    {
        foreach (var file in _files)
            await call.RequestStream.WriteAsync(new FilePacket { File = Describe(file) }, stop);
        await call.RequestStream.WriteAsync(new FilePacket(), stop);
        var bytes = 0L;
        while (await call.ResponseStream.MoveNext(stop) && call.ResponseStream.Current.Kind != FilePacketKind.Done)
            bytes += await AnswerAsync(call.ResponseStream.Current, stop);
        await call.RequestStream.WriteAsync(new FilePacket { Kind = FilePacketKind.Done }, stop);
        return bytes;
    }

    private static FileFacts Describe(ContextFile file) => new FileFacts
    {
        Path = file.Path, Mode = GoModes.FromUnix(file.Mode), Size = file.Size, ModifiedNs = file.ModifiedNs,
        Link = file.Link,
    };

    private async Task<long> AnswerAsync(FilePacket request, CancellationToken stop)
    {
        if (request.Kind != FilePacketKind.Wanted || request.Index >= _files.Count
            || _files[(int)request.Index] is not { Digest.IsEmpty: false } file)
            throw new BuildException($"the client cannot write the output: {request.Data.ToStringUtf8()}");
        var parts = source.Read(file.Digest).Select(part => part.Data).Where(data => !data.IsEmpty);
        foreach (var data in parts.Append(Google.Protobuf.ByteString.Empty))
            await call.RequestStream.WriteAsync(
                new FilePacket { Kind = FilePacketKind.Data, Index = request.Index, Data = data }, stop);
        return file.Size;
    }
}

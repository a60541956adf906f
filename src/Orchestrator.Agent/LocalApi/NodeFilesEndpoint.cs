using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Agent.Images;
using Orchestrator.Agent.ProjectFiles;
using Orchestrator.Local;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Agent.LocalApi;

/// <summary>The gRPC service by which the leader prepares the sending of a project's files, and saves images.</summary>
internal sealed class NodeFilesEndpoint(FileDeliveries deliveries, RegistryNode registry) : NodeFiles.NodeFilesBase
{
    // A file server may not answer, and must not block the socket.
    public override Task<ExaminePathsResponse> Examine(ExaminePathsRequest request, ServerCallContext context) =>
        Task.Run(() => deliveries.Survey.ExamineAsync(request));

    public override async Task<StoreBlobResponse> StoreBlob(
        IAsyncStreamReader<StoreBlobRequest> requests, ServerCallContext context)
    {
        var stop = context.CancellationToken;
        var first = await requests.MoveNext(stop) ? requests.Current
            : throw LocalRefusal.Invalid("the blob is missing");
        await using var parts = new ChunkStream(
            async () => await requests.MoveNext(stop) ? requests.Current.Part.Memory : default);
        await registry.StoreAsync(
            FileBlobs.Repository, new() { Digest = Digest.Parse(first.Digest), Size = first.Size }, parts, stop);
        return new();
    }

    public override async Task ReadBlob(
        ReadBlobRequest request, IServerStreamWriter<BlobPiece> responses, ServerCallContext context)
    {
        var (stop, buffer) = (context.CancellationToken, new byte[FileLimits.PartBytes]);
        await using var file = await OpenAsync(request, stop);
        while (await file.ReadAsync(buffer, stop) is var read and > 0)
            await responses.WriteAsync(new BlobPiece { Data = ByteString.CopyFrom(buffer, 0, read) }, stop);
    }

    private async Task<Stream> OpenAsync(ReadBlobRequest request, CancellationToken stop)
    {
        try
        {
            return await registry.OpenAsync(new() { Digest = Digest.Parse(request.Digest), Size = request.Size }, stop);
        }
        catch (IOException e)
        {
            throw LocalRefusal.Invalid(e.Message);
        }
    }
}

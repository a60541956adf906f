using Grpc.Core;
using Orchestrator.Agent.Images;
using Orchestrator.Agent.ProjectFiles;
using Orchestrator.Local;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Agent.LocalApi;

/// <summary>The gRPC service by which the leader prepares the sending of a project's files.</summary>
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
}

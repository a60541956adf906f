using Grpc.Core;
using Orchestrator.Agent.Sources;
using Orchestrator.Model;

namespace Orchestrator.Agent.LocalApi;

/// <summary>The gRPC service by which the leader has Git repositories read and deployed.</summary>
internal sealed class NodeGitEndpoint(SourceNode node) : NodeGit.NodeGitBase
{
    public override Task<ScannedHost> ScanHost(GitRemote request, ServerCallContext context) =>
        node.ScanHostAsync(request, context.CancellationToken);

    public override Task<ListedRefs> ListRefs(ListRefsOrder request, ServerCallContext context) =>
        node.ListRefsAsync(request.Remote, context.CancellationToken);

    public override Task<ReadResult> Read(ReadOrder request, ServerCallContext context) =>
        node.ReadAsync(request, context.CancellationToken);

    public override async Task Deploy(
        DeployOrder request, IServerStreamWriter<DeployReport> responseStream, ServerCallContext context)
    {
        var stop = context.CancellationToken;
        var result = await node.DeployAsync(
            request, lines => responseStream.WriteAsync(new DeployReport { Output = lines }, stop), stop);
        await responseStream.WriteAsync(new DeployReport { Result = result }, stop);
    }
}

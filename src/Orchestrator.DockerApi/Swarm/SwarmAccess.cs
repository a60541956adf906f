using System.Net;
using Grpc.Core;
using Orchestrator.DockerApi.Wire;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Reaches the cluster with the operator's token, and never with the node's own certificate.</summary>
/// <param name="NodeId">The id of this node.</param>
/// <param name="TokenFile">The path of the token, for messages.</param>
/// <param name="Connect">Returns null while there is no token.</param>
/// <param name="Watch">Makes events of the cluster's changes.</param>
internal sealed record SwarmAccess(string NodeId, string TokenFile, Func<CallInvoker?> Connect, ClusterWatch Watch)
{
    public ClusterCalls? Find(DockerCall call) =>
        call.Rights.IsRoot && Connect() is { } servers ? new(new(servers), call.Left) : null;

    public ClusterCalls Open(DockerCall call, HttpStatusCode refusal = HttpStatusCode.ServiceUnavailable) =>
        Find(call) ?? throw new DockerException(refusal, "This node is not a swarm manager. "
            + $"To manage the cluster with docker, write a token from `orc token create` to {TokenFile}");

    public ApiRoute Route(string pattern, Func<DockerCall, ClusterCalls, Task> handle) => new(pattern, async call =>
    {
        var cluster = Open(call);
        await Watch.EnsureAsync();
        await handle(call, cluster);
    });
}

using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Control.Relaying;

/// <summary>Passes builds on to the node that the client names.</summary>
internal sealed class RelayedBuilds(NodeRelay relay) : LocalBuilds.LocalBuildsBase
{
    public override async Task Build(
        IAsyncStreamReader<BuildInput> requests, IServerStreamWriter<BuildOutput> responses,
        ServerCallContext context) => await relay.CallAsync<BuildOutput>(
        await relay.FindNamedAsync(context), requests.ReadAllAsync(), responses.WriteAsync, context);

    public override async Task<PruneBuildCacheResponse> PruneCache(
        PruneBuildCacheRequest request, ServerCallContext context) => await relay.AskAsync<PruneBuildCacheResponse>(
        await relay.FindNamedAsync(context), NodeRelay.Only(request), context);
}

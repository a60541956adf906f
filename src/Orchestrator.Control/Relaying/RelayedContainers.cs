using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Model;

namespace Orchestrator.Control.Relaying;

/// <summary>Passes calls about a replica on to its node. The node gets the replica's id in place of its name.</summary>
internal sealed class RelayedContainers(NodeRelay relay) : LocalContainers.LocalContainersBase
{
    public override async Task<TopResponse> Top(LocalName request, ServerCallContext context)
    {
        (var node, request.Name) = await FindAsync(request.Name, context);
        return await relay.AskAsync<TopResponse>(node, NodeRelay.Only(request), context);
    }

    public override Task Stats(
        StatsRequest request, IServerStreamWriter<StatsResponse> responses, ServerCallContext context) =>
        new ReplicaStats(relay, context).RunAsync(request, responses);

    public override async Task CopyOut(
        CopyOutRequest request, IServerStreamWriter<CopyChunk> responses, ServerCallContext context)
    {
        (var node, request.Name) = await FindAsync(request.Name, context);
        await relay.CallAsync<CopyChunk>(node, NodeRelay.Only(request), responses.WriteAsync, context);
    }

    public override async Task<CopyInResponse> CopyIn(IAsyncStreamReader<CopyChunk> requests, ServerCallContext context)
    {
        if (!await requests.MoveNext(context.CancellationToken) || requests.Current.Start is not { } start)
            throw Refusals.Invalid("the first message of a copy must name the destination");
        (var node, start.Name) = await FindAsync(start.Name, context);
        return await relay.AskAsync<CopyInResponse>(node, FromCurrent(requests), context);
    }

    public override async Task ForwardPort(
        IAsyncStreamReader<PortData> requests, IServerStreamWriter<PortData> responses, ServerCallContext context)
    {
        if (!await requests.MoveNext(context.CancellationToken))
            throw Refusals.Invalid("the first message of a forwarded connection must name the replica");
        var state = await relay.ReadStateAsync(context);
        var replica = RunningReplicas.Find(state, requests.Current.Name)[0];
        relay.Confine(context).CheckShell(replica);
        requests.Current.Name = replica.Id;
        await relay.CallAsync<PortData>(
            Lookup.Node(state, replica.NodeId), FromCurrent(requests), responses.WriteAsync, context);
    }

    public static IAsyncEnumerable<IMessage> FromCurrent<T>(IAsyncStreamReader<T> requests)
        where T : class, IMessage => requests.ReadAllAsync().Prepend(requests.Current);

    private async Task<(Node Node, string Id)> FindAsync(string name, ServerCallContext context)
    {
        var state = await relay.ReadStateAsync(context);
        var replica = RunningReplicas.FindOne(state, name);
        relay.Confine(context).CheckShell(replica);
        return (Lookup.Node(state, replica.NodeId), replica.Id);
    }
}

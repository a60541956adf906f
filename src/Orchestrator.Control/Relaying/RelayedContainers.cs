using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Model;

namespace Orchestrator.Control.Relaying;

/// <summary>Passes calls about a replica on to its node. The node gets the replica's id in place of its name.</summary>
internal sealed class RelayedContainers(NodeRelay relay)
{
    public void Bind(MethodBinder api)
    {
        api.Unary<LocalName, TopResponse>("LocalContainers/Top", TopAsync);
        api.Unary<KillLocalRequest, LocalContainer>("LocalContainers/Kill", KillAsync);
        api.Stream<StatsRequest, StatsResponse>("LocalContainers/Stats", StatsAsync);
        api.Stream<CopyOutRequest, CopyChunk>("LocalContainers/CopyOut", CopyOutAsync);
        api.Upload<CopyChunk, CopyInResponse>("LocalContainers/CopyIn", CopyInAsync);
        api.Duplex<PortData, PortData>("LocalContainers/ForwardPort", ForwardPortAsync);
    }

    private async Task<TopResponse> TopAsync(LocalName request, ServerCallContext context)
    {
        (var node, request.Name) = await FindAsync(request.Name, context);
        return await relay.AskAsync<TopResponse>(node, NodeRelay.Only(request), context);
    }

    private async Task<LocalContainer> KillAsync(KillLocalRequest request, ServerCallContext context)
    {
        var state = await relay.ReadStateAsync(context);
        var replica = RunningReplicas.FindOne(state, request.Name);
        request.Name = replica.Id;
        return await relay.AskAsync<LocalContainer>(
            Lookup.Node(state, replica.NodeId), NodeRelay.Only(request), context);
    }

    private Task StatsAsync(
        StatsRequest request, IServerStreamWriter<StatsResponse> responses, ServerCallContext context) =>
        new ReplicaStats(relay, context).RunAsync(request, responses);

    private async Task CopyOutAsync(
        CopyOutRequest request, IServerStreamWriter<CopyChunk> responses, ServerCallContext context)
    {
        (var node, request.Name) = await FindAsync(request.Name, context);
        await relay.CallAsync<CopyChunk>(node, NodeRelay.Only(request), responses.WriteAsync, context);
    }

    private async Task<CopyInResponse> CopyInAsync(IAsyncStreamReader<CopyChunk> requests, ServerCallContext context)
    {
        if (!await requests.MoveNext(context.CancellationToken) || requests.Current.Start is not { } start)
            throw Refusals.Invalid("the first message of a copy must name the destination");
        (var node, start.Name) = await FindAsync(start.Name, context);
        return await relay.AskAsync<CopyInResponse>(node, FromCurrent(requests), context);
    }

    private async Task ForwardPortAsync(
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

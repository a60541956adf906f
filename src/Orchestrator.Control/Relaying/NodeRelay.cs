using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Policies;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Relaying;

/// <summary>Passes a client's call on to the socket of an agent, and the answers back.</summary>
internal sealed class NodeRelay(ReplicatedStore store, Leader leader)
{
    public async Task<ClusterState> ReadStateAsync(CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        return store.State;
    }

    /// <summary>Returns the part of the state that the call may work on.</summary>
    public Task<ClusterState> ReadStateAsync(ServerCallContext context) =>
        store.ReadAsync(Caller.Of(context), context.CancellationToken);

    public Confinement Confine(ServerCallContext context) =>
        new(Caller.Of(context), store.State, leader.Current?.Sessions.Images.Nodes);

    /// <summary>Finds the node for a build. Only the cluster's owner may choose one that takes no builds.</summary>
    public async Task<Node> FindBuilderAsync(ServerCallContext context)
    {
        var node = await FindNamedAsync(context);
        if (node.Availability != Availability.Active && !Caller.Of(context).Rights.OwnsCluster)
            throw Refusals.Denied($"node {node.Hostname} is drained or paused, so it takes no builds; build again");
        if (!BuildNodes.IsAllowed(node, store.State.Nodes.Values))
            Caller.Of(context).Need(Right.Own, Rights.Cluster);
        return node;
    }

    /// <summary>Finds the node that the header of a call names.</summary>
    public async Task<Node> FindNamedAsync(ServerCallContext context) => Lookup.Node(
        await ReadStateAsync(context.CancellationToken),
        context.RequestHeaders.GetValue(BuildNodes.Header)
            ?? throw Refusals.Invalid($"this call needs the header {BuildNodes.Header} with the id of a node"));

    /// <summary>Calls the method of <paramref name="context"/>, which has one answer, on the node.</summary>
    public Task<T> AskAsync<T>(Node node, IAsyncEnumerable<IMessage> requests, ServerCallContext context)
        where T : class, IMessage<T>, new() => AskAsync<T>(node, context.Method, requests, context.CancellationToken);

    /// <summary>Makes a call that has one answer.</summary>
    public async Task<T> AskAsync<T>(
        Node node, string method, IAsyncEnumerable<IMessage> requests, CancellationToken cancellation)
        where T : class, IMessage<T>, new()
    {
        T? answer = null;
        await CallAsync<T>(node, method, requests, (message, _) => Task.FromResult(answer = message), cancellation);
        return answer ?? throw Lost(node);
    }

    /// <summary>Calls the method of <paramref name="context"/> on the node.</summary>
    public Task CallAsync<T>(
        Node node, IAsyncEnumerable<IMessage> requests, Func<T, CancellationToken, Task> respond,
        ServerCallContext context)
        where T : IMessage<T>, new() => CallAsync(node, context.Method, requests, respond, context.CancellationToken);

    public async Task CallAsync<T>(
        Node node, string method, IAsyncEnumerable<IMessage> requests, Func<T, CancellationToken, Task> respond,
        CancellationToken cancellation)
        where T : IMessage<T>, new()
    {
        var work = await leader.CurrentAsync(cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        using var stream = await OpenAsync(work, node, method, stop.Token);
        var parser = new MessageParser<T>(() => new());
        await Together.RunAsync(
            stop.Token,
            ended => ReceiveAsync(node, stream, message => respond(parser.ParseFrom(message), ended), ended),
            ended => SendAsync(requests, stream, ended));
    }

    public static IAsyncEnumerable<IMessage> Only(IMessage request) => new[] { request }.ToAsyncEnumerable();

    private static async Task<AgentStream> OpenAsync(
        LeaderWork work, Node node, string method, CancellationToken cancellation)
    {
        if (BuildNodes.FindObstacle(node) is { } obstacle)
            throw Refusals.Precondition(obstacle);
        try
        {
            return await work.Streams.OpenAsync(node.Id, new() { EngineMethod = method }, cancellation);
        }
        catch (AgentUnreachableException)
        {
            throw Refusals.Precondition($"node {node.Hostname} does not answer");
        }
    }

    private static async Task ReceiveAsync(
        Node node, AgentStream stream, Func<ByteString, Task> respond, CancellationToken cancellation)
    {
        await using var chunks = stream.ReadAsync(cancellation).GetAsyncEnumerator(cancellation);
        while (await MoveNextAsync(chunks, cancellation))
        {
            if (chunks.Current.EngineEnd is not { } end)
                await respond(chunks.Current.EngineMessage);
            else if (end.Status == (int)StatusCode.OK)
                return;
            else
                throw Refusal(node, end);
        }
        throw Lost(node);
    }

    private static async Task<bool> MoveNextAsync(IAsyncEnumerator<StreamChunk> chunks, CancellationToken cancellation)
    {
        try
        {
            return await chunks.MoveNextAsync();
        }
        catch (NodeLostException)
        {
            return false;
        }
    }

    // This task ends only by its cancellation or by an error of the client, because the answers decide about the call.
    private static async Task SendAsync(
        IAsyncEnumerable<IMessage> requests, AgentStream stream, CancellationToken cancellation)
    {
        await foreach (var request in requests.WithCancellation(cancellation))
            await WriteAsync(stream, new() { EngineMessage = request.ToByteString() }, cancellation);
        await WriteAsync(stream, new() { EngineEnd = new() }, cancellation);
        await Task.Delay(Timeout.Infinite, cancellation);
    }

    private static async Task WriteAsync(AgentStream stream, StreamChunk chunk, CancellationToken cancellation)
    {
        try
        {
            await stream.WriteAsync(chunk, cancellation);
        }
        catch (NodeLostException)
        {
            await Task.Delay(Timeout.Infinite, cancellation);
        }
    }

    // Clients take the status Unavailable for a failure of the server, and would try another one.
    private static RpcException Refusal(Node node, EngineCallEnd end) =>
        (StatusCode)end.Status is StatusCode.Unavailable or StatusCode.Cancelled
            ? Lost(node) : new(new Status((StatusCode)end.Status, end.Detail));

    private static RpcException Lost(Node node) => Refusals.Precondition(
        $"node {node.Hostname} failed or lost its connection before it had finished; run the command again");
}

using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Control.Volumes;

/// <summary>
/// Sends requests about volumes to nodes. If a node refuses a request, the user gets the node's own message.
/// </summary>
internal sealed class VolumeStreams(AgentStreams streams)
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Sends a request with a short answer.</summary>
    /// <exception cref="RpcException">The node refused the request or does not answer.</exception>
    public async Task<VolumeData> AskAsync(Node node, VolumeCall call, CancellationToken cancellation)
    {
        using var stream = await OpenAsync(node, call, cancellation);
        return await AnswerAsync(node, stream, cancellation);
    }

    /// <returns>The error, or null if the call succeeded.</returns>
    public async Task<string?> TryAskAsync(Node node, VolumeCall call)
    {
        using var limit = new TimeLimit(AnswerTimeout);
        try
        {
            await AskAsync(node, call, limit.Token);
            return null;
        }
        catch (RpcException e)
        {
            return e.Status.Detail;
        }
        catch (OperationCanceledException)
        {
            return $"node {node.Hostname} does not answer within {limit}";
        }
    }

    /// <summary>Returns the disk and the free room that new files of the volume would have.</summary>
    public async Task<VolumePlace> LocateAsync(Node node, string volume, CancellationToken cancellation) =>
        (await AskAsync(node, new VolumeCall { Name = volume, Verb = VolumeVerb.VolumeLocate }, cancellation)).Place;

    /// <exception cref="RpcException">The node does not answer.</exception>
    public async Task<AgentStream> OpenAsync(Node node, VolumeCall call, CancellationToken cancellation)
    {
        try
        {
            var request = new OpenStream { Volume = VolumeAccess.AddTo(call, streams.State, node) };
            return await streams.OpenAsync(node.Id, request, cancellation);
        }
        catch (AgentUnreachableException)
        {
            throw Refusals.Precondition(
                $"node {node.Hostname} does not answer; check that it is up and that its agent runs");
        }
    }

    /// <summary>Reads all data that the node sends. If the node reports an error, it is thrown.</summary>
    public static async IAsyncEnumerable<VolumeData> ReadAsync(
        Node node, AgentStream stream, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var chunks = stream.ReadAsync(cancellation).GetAsyncEnumerator(cancellation);
        while (await NextAsync(node, chunks, cancellation))
            if (chunks.Current.Volume is { } data)
                yield return data.KindCase == VolumeData.KindOneofCase.Error
                    ? throw new NodeRefusalException($"node {node.Hostname}: {data.Error}") : data;
    }

    /// <summary>Reads until the node ends the stream, and returns its last message.</summary>
    public static async Task<VolumeData> AnswerAsync(Node node, AgentStream stream, CancellationToken cancellation)
    {
        VolumeData? last = null;
        await foreach (var data in ReadAsync(node, stream, cancellation))
            last = data;
        return last ?? throw GoneAway(node);
    }

    /// <summary>Sends data to the node.</summary>
    public static async Task WriteAsync(Node node, AgentStream stream, VolumeData data, CancellationToken cancellation)
    {
        try
        {
            await stream.WriteAsync(new StreamChunk { Volume = data }, cancellation);
        }
        catch (Exception e) when (IsGone(e, cancellation))
        {
            throw GoneAway(node);
        }
    }

    private static async Task<bool> NextAsync(Node node, IAsyncEnumerator<StreamChunk> chunks, CancellationToken cancellation)
    {
        try
        {
            return await chunks.MoveNextAsync();
        }
        catch (Exception e) when (IsGone(e, cancellation))
        {
            throw GoneAway(node);
        }
    }

    private static bool IsGone(Exception e, CancellationToken cancellation) =>
        e is RpcException or IOException or InvalidOperationException or OperationCanceledException && !cancellation.IsCancellationRequested;

    private static RpcException GoneAway(Node node) =>
        Refusals.Precondition($"node {node.Hostname} stopped answering before it was done");
}

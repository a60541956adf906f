using System.Collections.Concurrent;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Dispatching;

/// <summary>Thrown if there is no stream to the agent. The message gives the reason for users.</summary>
public sealed class AgentUnreachableException(string message) : Exception(message);

/// <summary>
/// Opens streams to agents. Agents accept no connections, so the server sends a request, and the agent answers it by
/// opening the stream.
/// </summary>
internal sealed class AgentStreams(Sessions sessions)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20), s_restart = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_search = TimeSpan.FromSeconds(6), s_look = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<string, Awaited> _awaited = new();

    public ClusterState State => sessions.State;

    /// <exception cref="AgentUnreachableException">The node has no session, or does not answer.</exception>
    public async Task<AgentStream> OpenAsync(string nodeId, OpenStream request, CancellationToken cancellation)
    {
        while (true)
        {
            // If the session ends before the agent answers, the agent was probably restarted. So the request is sent
            // again to its next process.
            if (await OpenAsync(await FindAsync(nodeId, cancellation), request, cancellation) is { } stream)
                return stream;
        }
    }

    /// <returns>Null if the session ended before the agent answered.</returns>
    private async Task<AgentStream?> OpenAsync(AgentSession session, OpenStream request, CancellationToken cancellation)
    {
        var asked = request.Clone();
        asked.StreamId = Guid.NewGuid().ToString("N");
        var stream = new TaskCompletionSource<AgentStream>(TaskCreationOptions.RunContinuationsAsynchronously);
        _awaited[asked.StreamId] = new Awaited(session, stream);
        try
        {
            await session.SendAsync(new ServerMessage { OpenStream = asked }, cancellation);
            await Task.WhenAny(stream.Task, session.Over).WaitAsync(s_timeout, cancellation);
            return stream.Task.IsCompleted ? await stream.Task : null;
        }
        catch (TimeoutException)
        {
            throw new AgentUnreachableException($"node {sessions.HostnameOf(session.NodeId)} does not answer");
        }
        finally
        {
            _awaited.TryRemove(asked.StreamId, out _);
        }
    }

    /// <summary>
    /// Links the stream that an agent has opened with the caller that waits for it. The agent's call stays open as long
    /// as the stream is used.
    /// </summary>
    /// <param name="accepted">Called when the stream is known to come from the agent that was asked.</param>
    public async Task AttachAsync(
        string nodeId, IAsyncStreamReader<StreamChunk> reader, IServerStreamWriter<StreamChunk> writer,
        Action accepted, CancellationToken cancellation)
    {
        if (!await reader.MoveNext(cancellation) || reader.Current.KindCase != StreamChunk.KindOneofCase.Open)
            throw new RpcException(new Status(StatusCode.InvalidArgument,
                "the first message on an attached stream must be open"));
        if (!_awaited.TryGetValue(reader.Current.Open, out var awaited) || awaited.Session.NodeId != nodeId)
            throw Unawaited();
        using var stream = new AgentStream(sessions.HostnameOf(nodeId), reader, writer, awaited.Session.Over);
        accepted();
        if (!awaited.Stream.TrySetResult(stream))
            throw Unawaited();
        await stream.Ended.WaitAsync(cancellation);
    }

    // Waits a moment if the node has no session, because an agent that restarts connects again soon.
    private async Task<AgentSession> FindAsync(string nodeId, CancellationToken cancellation)
    {
        for (var waited = TimeSpan.Zero; ; waited += s_look)
        {
            var session = sessions.Find(nodeId);
            if (session is { IsRegistered: true })
                return session;
            var limit = sessions.IsSearching(nodeId) ? s_search : s_restart;
            if (waited >= limit || (session is null && !sessions.Expects(nodeId)))
                throw new AgentUnreachableException($"node {sessions.HostnameOf(nodeId)} is not connected");
            await Task.Delay(s_look, cancellation);
        }
    }

    private static RpcException Unawaited() => new(new Status(StatusCode.NotFound, "no caller waits for this stream"));

    private sealed record Awaited(AgentSession Session, TaskCompletionSource<AgentStream> Stream);
}

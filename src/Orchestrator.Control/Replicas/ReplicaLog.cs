using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Leading;
using Orchestrator.Model;

namespace Orchestrator.Control.Replicas;

/// <summary>Reads the log of one replica from its agent. After an interruption it goes on at the same line.</summary>
internal sealed class ReplicaLog(LeaderWork work, Replica replica, LogsRequest request, LinesWriter write)
{
    private const long NanosecondsOfMillisecond = 1_000_000;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(250);

    private readonly LogsRequest _from = StartOf(request, replica);
    private readonly WrittenLines _written = new();
    private readonly string _name = $"{replica.Service}.{replica.Slot}";
    private bool _hasBegun, _hasToldLoss;

    private Replica? Present => work.Store.State.Replicas.GetValueOrDefault(replica.Id);

    private bool IsDown => work.Store.State.Nodes.GetValueOrDefault(replica.NodeId)?.Status != NodeStatus.NodeReady;

    public async Task ReadAsync(CancellationToken cancellation)
    {
        while (await TryReadAsync(cancellation) is { } failure)
        {
            if (!MayGoOn())
            {
                await WriteErrorAsync(failure, cancellation);
                return;
            }
            if (IsDown && !_hasToldLoss)
                await WriteErrorAsync($"{failure}; the log goes on when it is back", cancellation);
            _hasToldLoss = IsDown;
            _written.Again();
            await Task.Delay(s_pause, cancellation);
        }
    }

    private static LogsRequest StartOf(LogsRequest request, Replica replica) => new(request)
    {
        Resumes = null,
        SinceMs = request.Resumes is { } place
            ? place.Replicas.GetValueOrDefault(replica.Id, place.OthersMs) : request.SinceMs,
    };

    // A replica that was given up with its node may return with it. A command without --follow must end, though.
    private bool MayGoOn() => request.Follow
        ? Present is { } present && (present.IsLive() || present.LostAs is not null || !IsDown)
        : _hasBegun && !IsDown;

    /// <returns>The reason why the log has broken off, or null if it has ended.</returns>
    private async Task<string?> TryReadAsync(CancellationToken cancellation)
    {
        try
        {
            var openedMs = work.Clock.GetUtcNow().ToUnixTimeMilliseconds();
            var open = new OpenStream { ReplicaId = replica.Id, Logs = _from.Clone(), LogBatches = true };
            using var stream = await work.Streams.OpenAsync(replica.NodeId, open, cancellation);
            _hasBegun = true;
            // With --tail 0, another attempt would leave out the lines that were written in between.
            if (_from.Tail == 0)
                (_from.Tail, _from.SinceMs) = (-1, Math.Max(_from.SinceMs, openedMs));
            return await PassAsync(stream, cancellation) ? null : throw Lost();
        }
        catch (Exception e) when (e is AgentUnreachableException or NodeLostException)
        {
            return e.Message;
        }
        catch (RpcException e)
        {
            return e.Status.Detail;
        }
    }

    /// <returns>False if the agent's session has ended before the log.</returns>
    private async Task<bool> PassAsync(AgentStream stream, CancellationToken cancellation)
    {
        using var given = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var passing = PassLinesAsync(stream, given.Token, cancellation);
        if (await Task.WhenAny(passing, stream.SessionOver) != passing)
            await given.CancelAsync();
        try
        {
            await passing;
            return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    // A line that counts as written must reach the reader, so only the end of the whole call cancels a write.
    private async Task PassLinesAsync(AgentStream stream, CancellationToken reading, CancellationToken writing)
    {
        await foreach (var chunk in stream.ReadAsync(reading))
        {
            var lines = chunk.Log is null ? [] : LogBatch.Split(chunk.Log).FindAll(l => _written.IsNew(l.TimeNs));
            if (lines.Count == 0)
                continue;
            (_from.SinceMs, _from.Tail) = (lines[^1].TimeNs / NanosecondsOfMillisecond, -1);
            await write(lines.ConvertAll(Named), writing);
        }
    }

    private ValueTask WriteErrorAsync(string error, CancellationToken cancellation) =>
        write([Named(new LogLine { Error = error })], cancellation);

    private NodeLostException Lost() => new(work.Sessions.HostnameOf(replica.NodeId));

    private LogLine Named(LogLine line)
    {
        (line.ReplicaId, line.ReplicaName) = (replica.Id, _name);
        return line;
    }
}

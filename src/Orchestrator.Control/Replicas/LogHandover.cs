using System.Collections.Concurrent;
using System.Threading.Channels;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.History;

namespace Orchestrator.Control.Replicas;

/// <summary>Copies the logs of drained nodes to one that stays. It runs on the leader.</summary>
/// <param name="counters">Returns the newest measurements by node id.</param>
internal sealed class LogHandover(
    ReplicatedStore store, NodeRelay relay, TimeProvider time, Func<IReadOnlyDictionary<string, NodeCounters>> counters)
{
    // A drained node still answers requests, so the copy is renewed. The overlap covers a difference of the clocks.
    private const long PeriodMs = 300_000, OverlapMs = 10_000;
    private const string Methods = $"/{MethodBinder.Package}.NodeHistory";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200), SilenceTimeout = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, Attempt> _attempts = [];

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Tells a client that waits for a drain how far the logs of the node are.</summary>
    public void Describe(Node node, ListReplicasResponse answer)
    {
        if (!LogHeirs.FindLeaving(store.State).Any(leaving => leaving.Id == node.Id) || FindHeir(node) is null)
            return;
        var last = _attempts.GetValueOrDefault(node.Id);
        answer.HasLeavingLogs = last is not { WasEmpty: true };
        if (last?.Problem is { } problem)
            answer.LastCopies.Add($"some logs are only on {node.Hostname}: {problem}");
    }

    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            var state = store.State;
            var leaving = LogHeirs.FindLeaving(state).ToList();
            foreach (var id in _attempts.Keys.Except(leaving.Select(node => node.Id)))
                _attempts.TryRemove(id, out _);
            foreach (var node in leaving)
                if (FindHeir(node) is { } heir && LogHeirs.IsEmpty(state, node) is var isEmpty && IsDue(node, isEmpty))
                    _attempts[node.Id] = await TryAsync(node, heir, isEmpty, stop);
            using (var period = new TimeLimit(TimeSpan.FromMilliseconds(PeriodMs), stop))
                await ((Task)store.WaitForRevisionAfterAsync(state.Revision, period.Token))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(Pause, time, stop);
        }
    }

    private Node? FindHeir(Node node) => LogHeirs.Choose(
        store.State, _attempts.GetValueOrDefault(node.Id) is { Problem: null } last ? last.HeirId : null,
        each => counters().GetValueOrDefault(each.Id)?.Disks is [var disk, ..] ? (long)disk.FreeBytes : 0);

    private bool IsDue(Node node, bool isEmpty) => !_attempts.TryGetValue(node.Id, out var last)
        || (isEmpty && !last.WasEmpty) || NowMs - last.AtMs >= PeriodMs;

    private async Task<Attempt> TryAsync(Node node, Node heir, bool isEmpty, CancellationToken stop)
    {
        var attempt = new Attempt(heir.Id, NowMs, isEmpty);
        var sinceMs = _attempts.GetValueOrDefault(node.Id) is { Problem: null } last && last.HeirId == heir.Id
            ? last.AtMs - OverlapMs : 0;
        try
        {
            var kept = await CopyAsync(node, heir, new SendLogsRequest { NodeId = node.Id, SinceMs = sinceMs }, stop);
            return kept.RefusedLogs == 0 ? attempt
                : attempt with { Problem = $"{heir.Hostname} has no room for {kept.RefusedLogs} of them" };
        }
        catch (Exception e) when (e is RpcException or IOException or OperationCanceledException
            && !stop.IsCancellationRequested)
        {
            var reason = (e as RpcException)?.Status.Detail ?? "the connection has ended";
            return attempt with { Problem = $"they could not be copied to {heir.Hostname}: {reason}" };
        }
    }

    private async Task<KeepLogsResponse> CopyAsync(Node node, Node heir, SendLogsRequest asked, CancellationToken stop)
    {
        using var limit = new TimeLimit(SilenceTimeout, stop);
        var (pieces, kept) = (Channel.CreateBounded<LogPiece>(4), new KeepLogsResponse());
        async Task SendAsync(CancellationToken ended)
        {
            await relay.CallAsync<LogPiece>(
                node, $"{Methods}/SendLogs", NodeRelay.Only(asked),
                (piece, token) =>
                {
                    limit.Restart();
                    return pieces.Writer.WriteAsync(piece, token).AsTask();
                },
                ended);
            pieces.Writer.Complete();
            await Task.Delay(Timeout.Infinite, ended);
        }
        await Together.RunAsync(limit.Token, SendAsync, async ended => kept = await relay.AskAsync<KeepLogsResponse>(
            heir, $"{Methods}/KeepLogs", pieces.Reader.ReadAllAsync(ended), ended));
        return kept;
    }

    /// <param name="WasEmpty">True if no replica ran on the node any more, so that all logs were complete.</param>
    private sealed record Attempt(string HeirId, long AtMs, bool WasEmpty, string? Problem = null);
}

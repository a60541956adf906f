using System.Diagnostics;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store.Members;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Store;

/// <summary>
/// Finds and repairs servers whose state differs from the leader's. The leader regularly publishes a digest of its
/// state in the log.
/// </summary>
public sealed partial class ReplicatedStore
{
    private static readonly TimeSpan s_digestTick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_rejoinPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_rejoinNotAgainWithin = TimeSpan.FromMinutes(10);
    private readonly DivergedData _diverged;
    private readonly Lock _rejoinLock = new();
    private Task _rejoining = Task.CompletedTask;
    private long? _rejoined;

    private static Change DigestOf(ClusterState state, ulong term = 0) => new()
    {
        NowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
        Term = term,
        Operations = { new Operation { Digest = new() { AtRevision = state.Revision, Sha256 = ByteString.CopyFrom(state.Digest()) } } },
    };

    private async Task PublishDigestsAsync()
    {
        var (published, at) = (0UL, Stopwatch.GetTimestamp());
        var period = _options.DigestInterval < s_digestTick ? _options.DigestInterval : s_digestTick;
        while (await NextTickAsync(period).ConfigureAwait(false))
        {
            var state = State;
            var due = Stopwatch.GetElapsedTime(at) >= _options.DigestInterval || state.Revision - published >= (ulong)_options.DigestEntries;
            if (due && state.Revision > published && _leadership.Current is { } leadership)
                (published, at) = (await PublishDigestAsync(state, leadership).ConfigureAwait(false), Stopwatch.GetTimestamp());
        }
    }

    private async Task<bool> NextTickAsync(TimeSpan period)
    {
        await Tick.NextAsync(period, _closing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !_closing.IsCancellationRequested;
    }

    /// <summary>
    /// Writes a digest of the state to the log, so that the other servers can check their states. Returns the revision
    /// of this change, or 0 if it failed. As long as the state has this revision, no further digest is needed.
    /// </summary>
    private async Task<ulong> PublishDigestAsync(ClusterState state, Leadership leadership)
    {
        try
        {
            var result = await ProposeAsync(DigestOf(state, leadership.Term), _closing.Token).ConfigureAwait(false);
            return result.Revision;
        }
        catch (Exception e) when (e is NotLeaderException or NoRoomException or OutcomeUnknownException or OperationCanceledException)
        {
            return 0;
        }
    }

    private void OnDiverged(ulong revision)
    {
        lock (_rejoinLock)
        {
            if (!_rejoining.IsCompleted || _closing.IsCancellationRequested)
                return;
            if (_options.Rejoin is null || (_rejoined is { } last && Stopwatch.GetElapsedTime(last) < s_rejoinNotAgainWithin))
                _completion.TrySetException(new InvalidDataException($"this server's state at revision {revision} differs from the leader's"));
            else
                BeginRejoin();
        }
    }

    private void BeginRejoin()
    {
        var steps = _options.Rejoin
            ?? throw new InvalidDataException(
                $"the data in {_options.Directory} is damaged; remove this server from the cluster, delete the "
                + "directory, and let the server join again");
        _rejoining = Task.Run(() => RejoinAsync(steps));
    }

    private async Task RejoinAsync(RejoinSteps steps)
    {
        try
        {
            if (!_diverged.IsMarked)
                _diverged.Mark();
            await RepeatAsync("leave the cluster", steps.Leave).ConfigureAwait(false);
            // This server has left the cluster, which now commits changes without it. So its data no longer counts as
            // complete.
            _diverged.Mark();
            if (Interlocked.Exchange(ref _node, null) is { } node)
                await node.DisposeAsync().ConfigureAwait(false);
            var aside = _diverged.SetAside(DateTimeOffset.UtcNow);
            _log.LogCritical(
                "the data of this server was moved to {Directory}, and it now gets a new copy from the other servers",
                aside);
            _node = await StartNodeAsync(bootstrap: false, _closing.Token).ConfigureAwait(false);
            await RepeatAsync("join the cluster again", steps.Join).ConfigureAwait(false);
            _diverged.Unmark();
            _rejoined = Stopwatch.GetTimestamp();
        }
        catch (OperationCanceledException) when (_closing.IsCancellationRequested)
        {
            // The server is closing. The file that marks its data as wrong still exists, so the next start continues to
            // replace the data.
        }
        catch (Exception e)
        {
            _log.LogCritical(e, "this server cannot join the others again");
            _completion.TrySetException(e);
        }
    }

    private async Task RepeatAsync(string what, Func<CancellationToken, Task> step)
    {
        while (true)
        {
            try
            {
                await step(_closing.Token).ConfigureAwait(false);
                return;
            }
            catch (Exception e) when (!_closing.IsCancellationRequested)
            {
                _log.LogWarning("this server cannot {What} yet: {Reason}", what, e.GetBaseException().Message);
            }
            await Task.Delay(s_rejoinPause, _closing.Token).ConfigureAwait(false);
        }
    }
}

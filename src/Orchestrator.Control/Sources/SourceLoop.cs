using System.Collections.Concurrent;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Units;

namespace Orchestrator.Control.Sources;

/// <summary>Keeps a task for the polls of each source, and starts the runs that are due.</summary>
internal sealed class SourceLoop(SourceParts parts)
{
    private const int PollsOfHost = 4, RunsAtOnce = 16;
    private const int PreviewsAtOnce = 4, PullReadsAtOnce = 2, PullReadsOfSource = 20;
    private const string AllPulls = "pull requests";
    private static readonly TimeSpan s_tick = TimeSpan.FromSeconds(2), s_pause = TimeSpan.FromMilliseconds(20);
    private static readonly Backoff Retries = new Backoff(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(192));

    private readonly Dictionary<string, Task> _polls = [];
    private readonly Dictionary<(string Id, int Run), Task> _runs = [];
    private readonly ConcurrentDictionary<string, SemaphoreSlim> _turns = [];
    private readonly Dictionary<(string Id, int Number, string Commit), Task> _reads = [];

    // The value is true for a preview. A run that waits for its next attempt takes no room.
    private readonly ConcurrentDictionary<(string Id, int Run), bool> _attempts = [];

    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            var state = parts.State;
            ForgetEnded();
            foreach (var source in state.Sources.Values)
                await FollowAsync(source, stop);
            foreach (var source in state.Sources.Values.Where(source => source.Pulls.Count > 0))
                ReadPulls(source, stop);
            using var timer = CancellationTokenSource.CreateLinkedTokenSource(stop);
            await Task.WhenAny(
            [
                parts.Work.Store.WaitForRevisionAfterAsync(state.Revision, timer.Token), .. _runs.Values,
                Task.Delay(state.Sources.IsEmpty ? Timeout.InfiniteTimeSpan : s_tick, parts.Time, timer.Token),
            ]);
            await timer.CancelAsync();
            await Task.Delay(state.Sources.IsEmpty ? s_tick / 10 : s_pause, parts.Time, stop);
        }
    }

    private void ForgetEnded()
    {
        foreach (var key in _runs.Where(run => run.Value.IsCompleted).Select(run => run.Key).ToList())
            _runs.Remove(key);
        foreach (var id in _polls.Where(poll => poll.Value.IsCompleted).Select(poll => poll.Key).ToList())
            _polls.Remove(id);
        foreach (var key in _reads.Where(read => read.Value.IsCompleted).Select(read => read.Key).ToList())
            _reads.Remove(key);
    }

    private void ReadPulls(GitSource source, CancellationToken stop)
    {
        var turns = _turns.GetOrAdd(AllPulls, _ => new SemaphoreSlim(PullReadsAtOnce));
        var room = PullReadsOfSource - _reads.Keys.Count(key => key.Id == source.Id);
        foreach (var pull in PullRules.FindUnread(parts.State, source)
            .Where(pull => !_reads.ContainsKey((source.Id, pull.Number, pull.Commit))).Take(room).ToList())
            _reads[(source.Id, pull.Number, pull.Commit)] =
                TryAsync("checkout of a pull request", source, new PullRead(parts, source, pull, turns).RunAsync, stop);
    }

    private async Task FollowAsync(GitSource seen, CancellationToken stop)
    {
        if (!_polls.ContainsKey(seen.Id))
            _polls[seen.Id] = TryAsync("polls", seen, ended => PollAsync(seen, ended), stop);
        // An attempt may have ended since the state was read, so the decisions need the newest one.
        if (parts.Find(seen) is not { } source)
            return;
        foreach (var run in SourceSteps.FindDue(source).Where(run => !_runs.ContainsKey((source.Id, run.Number))))
            if (run.IsUnderWay() || HasRoom(source, isPreview: run.Pull is not null))
                _runs[(source.Id, run.Number)] =
                    TryAsync("runs", source, ended => AttemptAsync(source, run, ended), stop);
        var drifts = source.Settings.RepairsDrift ? parts.Memory.DriftsOf(parts.State, source) : [];
        foreach (var needed in SourceSteps.FindNeeded(parts.State, source, drifts, parts.NowMs).ToList())
            await parts.ProposeAsync(source, new ChangeSource { Queue = needed }, stop);
        foreach (var due in RunRepeats.FindDue(parts.State, source, parts.NowMs).ToList())
            await parts.ProposeAsync(source, new ChangeSource { Repeat = due.Number }, stop);
    }

    // Previews have their own room, so that they never delay a commit of the branch.
    private bool HasRoom(GitSource source, bool isPreview)
    {
        var (inAll, ofSource) =
            isPreview ? (PreviewsAtOnce, PullRules.RunsAtOnce) : (RunsAtOnce, SourceSteps.RunsAtOnce);
        var alike = _attempts.Where(attempt => attempt.Value == isPreview).ToList();
        return alike.Count < inAll && alike.Count(attempt => attempt.Key.Id == source.Id) < ofSource;
    }

    private async Task PollAsync(GitSource source, CancellationToken stop)
    {
        await new PollLoop(parts, source, host => _turns.GetOrAdd(host, _ => new SemaphoreSlim(PollsOfHost)))
            .RunAsync(stop);
        parts.Memory.Forget(source.Id);
    }

    private async Task AttemptAsync(GitSource source, GitRun run, CancellationToken stop)
    {
        var log = parts.Memory.Logs[(source.Id, run.Number)] = new RunLog(run.Log);
        _attempts[(source.Id, run.Number)] = run.Pull is not null;
        try
        {
            await Task.Yield();
            await new RunAttempt(parts, source, run, log).RunAsync(stop);
        }
        finally
        {
            parts.Memory.Logs.TryRemove((source.Id, run.Number), out _);
            _attempts.TryRemove((source.Id, run.Number), out _);
        }
        if (parts.Find(source)?.FindRun(run.Number) is { State: GitRunState.Queued, Message.Length: > 0 } waiting)
            await BackOffAsync(source, waiting, stop);
    }

    // A poll that succeeds shows that the forge and a node work again, so the run need not wait longer.
    private async Task BackOffAsync(GitSource source, GitRun run, CancellationToken stop)
    {
        var (signal, began) = (parts.Memory.SignalOf(source.Id), parts.NowMs);
        for (var left = Retries.After(Math.Max(1, run.Attempts)); left > TimeSpan.Zero; left -= Retries.First)
        {
            await Task.Delay(Retries.First, parts.Time, stop);
            if (signal.PolledMs > began && parts.Find(source)?.Problem is null)
                return;
        }
    }

    // The next round decides with the newest state whether failed work is still needed.
    private Task<bool> TryAsync(
        string name, GitSource source, Func<CancellationToken, Task> run, CancellationToken stop) =>
        parts.Work.Supervisor.TryAsync(new BackgroundLoop(name, run) { Subject = $"source {source.Name}" }, stop);
}

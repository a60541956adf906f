using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Units;

namespace Orchestrator.Control.Sources;

/// <summary>Polls one source at its interval, when somebody asks, and sooner after a failure.</summary>
/// <param name="turns">Limits the polls that one host gets at once.</param>
internal sealed class PollLoop(SourceParts parts, GitSource followed, Func<string, SemaphoreSlim> turns)
{
    private const long SetupMs = 900_000, SpreadMs = 3000;
    private static readonly Backoff Retries = new Backoff(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(5120));
    private static readonly Backoff RetriesDuringSetup = Retries with { Longest = TimeSpan.FromSeconds(20) };
    private static readonly TimeSpan s_gap = TimeSpan.FromMilliseconds(500);

    private readonly PollSignal _signal = parts.Memory.SignalOf(followed.Id);
    private int _failures;

    public async Task RunAsync(CancellationToken stop)
    {
        // A new leader may have missed a webhook. Its nodes need a moment to find it.
        await WaitAsync(SpreadMs + Random.Shared.NextInt64(SpreadMs), stop);
        while (parts.Find(followed) is not null)
        {
            await PollAsync(stop);
            await Task.Delay(s_gap, parts.Time, stop);
            await WaitAsync(parts.Find(followed) is { } source ? ChooseDelay(source) : 0, stop);
        }
    }

    private async Task PollAsync(CancellationToken stop)
    {
        var turn = turns(GitUrl.Parse((parts.Find(followed) ?? followed).Settings.Url)!.Host);
        await turn.WaitAsync(stop);
        var (rereads, done) = _signal.Take();
        try
        {
            if (parts.Find(followed) is not { Paused: false } source)
                return;
            await new SourcePoll(parts, source, ChooseNodes(), rereads).RunAsync(stop);
            _signal.PolledMs = parts.NowMs;
        }
        finally
        {
            turn.Release();
            _ = parts.Memory.PullSignalOf(followed.Id).Ask(rereads: false);
            done.TrySetResult();
        }
    }

    // Perhaps only some nodes reach the forge, so each failure moves on to the next one.
    private List<Node> ChooseNodes()
    {
        var nodes = SourceSteps.ChooseNodes(parts.State, followed.Id);
        var first = parts.Find(followed)?.Problem?.Kind == GitProblemKind.Unreachable
            ? _failures % Math.Max(1, nodes.Count) : 0;
        return [.. nodes.Skip(first), .. nodes.Take(first)];
    }

    private long ChooseDelay(GitSource source)
    {
        var interval = SourceRules.IntervalOf(source.Settings);
        if (source.Paused || source.Problem?.Kind is null or GitProblemKind.Rewritten or GitProblemKind.BadCommit)
        {
            _failures = 0;
            return interval - Random.Shared.NextInt64(interval / 10);
        }
        // The user of a new source is entering its deploy key at this moment.
        var isNew = source.Head is null && parts.NowMs - source.CreatedMs < SetupMs;
        return Math.Min(interval, (isNew ? RetriesDuringSetup : Retries).MsAfter(++_failures));
    }

    private async Task WaitAsync(long delayMs, CancellationToken stop)
    {
        using var timer = CancellationTokenSource.CreateLinkedTokenSource(stop);
        await Task.WhenAny(_signal.Asked, Task.Delay(TimeSpan.FromMilliseconds(delayMs), parts.Time, timer.Token));
        await timer.CancelAsync();
        stop.ThrowIfCancellationRequested();
    }
}

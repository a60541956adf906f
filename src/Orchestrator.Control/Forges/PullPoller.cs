using Orchestrator.Control.Leading;
using Orchestrator.Control.Sources;
using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Orchestrator.Model.Sources;

namespace Orchestrator.Control.Forges;

/// <summary>Lists the pull requests of one source whenever its repository is polled, and sooner after a failure.
/// </summary>
internal sealed class PullPoller(LeaderWork work, string name, string id)
{
    private const int QuietFailures = 2, DoublingsMost = 6;
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(5), s_askedMost = TimeSpan.FromHours(1);

    private int _failures;
    private StatusFailure? _told;

    private GitSource? Source =>
        work.Store.State.Sources.GetValueOrDefault(name) is { } source && source.Id == id ? source : null;

    /// <summary>Ends when the source is removed.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var (memory, time) = (work.Get<SourceWork>(), work.Settings.Time);
        var signal = memory.PullSignalOf(id);
        while (Source is not null)
        {
            var pause = _failures == 0 ? Timeout.InfiniteTimeSpan
                : s_retry * (1 << Math.Min(_failures - 1, DoublingsMost));
            await Together.RunAsync(
                stop, ended => signal.Asked.WaitAsync(ended), ended => Task.Delay(pause, time, ended));
            stop.ThrowIfCancellationRequested();
            signal.Take().Done.TrySetResult();
            if (Source is not { } source)
                return;
            var failure = await PollAsync(source, stop);
            _failures = failure is null ? 0 : _failures + 1;
            if (_failures is 0 or > QuietFailures || failure?.Fault == StatusFault.Token)
                memory.Report(name, PullFailures.Part, PullFailures.ToFinding(source, Keep(failure)));
            if (failure is { AskedPause.Ticks: > 0 })
                await Task.Delay(failure.AskedPause < s_askedMost ? failure.AskedPause : s_askedMost, time, stop);
        }
    }

    // The first words stay, because a forge may put a new id into each answer.
    private StatusFailure? Keep(StatusFailure? failure) => _told = _told?.Fault == failure?.Fault ? _told : failure;

    private async Task<StatusFailure?> PollAsync(GitSource source, CancellationToken stop)
    {
        var owner = SourceOwner.Of(work.Store.State, source, work.Clock.GetUtcNow().ToUnixTimeMilliseconds());
        if (!source.Settings.Previews || source.Paused || owner.FindObstacle(source.Settings) is not null
            || work.Key() is not { } key)
            return null;
        using var client = new ForgeClient(source.Settings);
        var previewed = PullPreviews.NumbersOf(work.Store.State, source);
        var (news, failure) = await new PullListing(client, source, SourceSecrets.Open(source, key).Token, previewed)
            .RunAsync(stop);
        var change = new ChangeSource { Source = name, ListPulls = news };
        if (news.Open.Count + news.Closed.Count > 0)
            await work.Proposals.ProposeAsync([new Operation { ChangeSource = change }], stop);
        return failure;
    }
}

using Orchestrator.Control.Leading;
using Orchestrator.Control.Sources;
using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Orchestrator.Model.Sources;
using Orchestrator.Units;

namespace Orchestrator.Control.Forges;

/// <summary>Lists the pull requests of one source whenever its repository is polled, and sooner after a failure.
/// </summary>
internal sealed class PullPoller(LeaderWork work, string name, string id) : IDisposable
{
    private const int QuietFailures = 2, EarlyPolls = 5;
    private static readonly TimeSpan s_askedMost = TimeSpan.FromHours(1);
    private static readonly Backoff Retries = new Backoff(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(320));

    private int _failures, _incomplete;
    private StatusFailure? _told;
    private (ForgeClient Client, ulong SettingsRevision)? _kept;

    private GitSource? Source =>
        work.Store.State.Sources.GetValueOrDefault(name) is { } source && source.Id == id ? source : null;

    /// <summary>Ends when the source is removed.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var (memory, time) = (work.Get<SourceWork>(), work.Settings.Time);
        var signal = memory.PullSignalOf(id);
        while (Source is not null)
        {
            var repeats = Math.Max(_failures, _incomplete <= EarlyPolls ? _incomplete : 0);
            var pause = repeats == 0 ? Timeout.InfiniteTimeSpan : Retries.After(repeats);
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

    public void Dispose() => _kept?.Client.Dispose();

    private ForgeClient ClientOf(GitSource source)
    {
        if (_kept?.SettingsRevision != source.SettingsRevision)
        {
            _kept?.Client.Dispose();
            _kept = (new ForgeClient(source.Settings), source.SettingsRevision);
        }
        return _kept!.Value.Client;
    }

    // The first words stay, because a forge may put a new id into each answer.
    private StatusFailure? Keep(StatusFailure? failure) => _told = _told?.Fault == failure?.Fault ? _told : failure;

    private async Task<StatusFailure?> PollAsync(GitSource source, CancellationToken stop)
    {
        var earlier = _incomplete;
        _incomplete = 0;
        var owner = SourceOwner.Of(work.Store.State, source, work.Clock.GetUtcNow().ToUnixTimeMilliseconds());
        if (!source.Settings.Previews || source.Paused || owner.FindObstacle(source.Settings) is not null
            || work.Key() is not { } key)
            return null;
        var previewed = PullPreviews.NumbersOf(work.Store.State, source);
        var listing = new PullListing(ClientOf(source), source, SourceSecrets.Open(source, key).Token, previewed);
        var (news, failure) = await listing.RunAsync(stop);
        _incomplete = listing.IsIncomplete ? earlier + 1 : 0;
        var change = new ChangeSource { Source = name, ListPulls = news };
        if (news.Open.Count + news.Closed.Count > 0)
            await work.Proposals.ProposeAsync([new Operation { ChangeSource = change }], stop);
        return failure;
    }
}

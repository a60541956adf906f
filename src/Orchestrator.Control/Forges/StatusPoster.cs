using System.Threading.Channels;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Sources;
using Orchestrator.Model;
using Orchestrator.Model.Forges;

namespace Orchestrator.Control.Forges;

/// <summary>Tells the forge of one source the states of its runs, one after the other. A status is recorded after it
/// was sent, so a new leader may repeat one, but loses none.</summary>
internal sealed class StatusPoster(LeaderWork work, string name, string id) : IDisposable
{
    private const long RetryMs = 5000;

    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(1);
    private readonly long _began = work.Settings.Time.GetTimestamp();
    private StatusRetries _retries = new();
    private GitSource? _seen;
    private ForgeClient? _client;

    private long NowMs => (long)work.Settings.Time.GetElapsedTime(_began).TotalMilliseconds;

    private GitSource? Source =>
        work.Store.State.Sources.GetValueOrDefault(name) is { } source && source.Id == id ? source : null;

    public void Wake() => _wake.Writer.TryWrite(true);

    /// <summary>Ends when the source is removed.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (Source is { } source)
        {
            var due = CommitStatuses.Due(source);
            Follow(source, due);
            var next = due.MinBy(_retries.ReadyMs);
            if (next is null)
                await _wake.Reader.ReadAsync(cancellation);
            else if (_retries.ReadyMs(next) - NowMs is > 0 and var pauseMs)
                await PauseAsync(pauseMs, cancellation);
            else if (work.Key() is { } key)
                await PostAsync(source, next, key, cancellation);
            else
                await PauseAsync(RetryMs, cancellation);
        }
    }

    public void Dispose() => _client?.Dispose();

    // A new commit, or the end of a problem, shows that the forge is back.
    private void Follow(GitSource source, IReadOnlyList<CommitStatus> due)
    {
        if (source.SettingsRevision != _seen?.SettingsRevision)
        {
            _client?.Dispose();
            (_client, _retries) = (null, new StatusRetries());
        }
        else if (source.Head?.Id != _seen.Head?.Id || (source.Problem is null && _seen.Problem is not null))
        {
            _retries = _retries.Hurry();
        }
        (_seen, _retries) = (source, _retries.Keep(due));
        work.Get<SourceWork>().Report(name, StatusFailure.Part, _retries.Lasting?.ToFinding(source));
    }

    private async Task PostAsync(GitSource source, CommitStatus status, DataKey key, CancellationToken cancellation)
    {
        // A leader that is cut off must not overwrite the statuses of its successor.
        await work.Store.ReadBarrierAsync(cancellation);
        _client ??= new ForgeClient(source.Settings);
        var link = CommitStatuses.LinkTo(source, status.Run, work.Store.State.Cluster);
        var failure = await _client.PostAsync(status, link, SourceSecrets.Open(source, key).Token, cancellation);
        if (failure is null)
        {
            _retries = _retries.AfterSuccess(status);
            await RecordAsync(status.Covered, cancellation);
            return;
        }
        // If the repository is out of reach, too, the poll finds the problem that users need.
        if (failure.Fault == StatusFault.Down && _retries.ReadyMs(status) == 0)
            work.Get<SourceWork>().PollSoon(name);
        _retries = _retries.AfterFailure(source, status, failure, NowMs);
    }

    private async Task RecordAsync(IReadOnlyList<GitRun> runs, CancellationToken cancellation)
    {
        if (Source is null)
            return;
        var operations =
            from run in runs
            let told = new GitRun { Number = run.Number, Told = run.State, Commit = run.Commit }
            select new Operation { ChangeSource = new ChangeSource { Source = name, Tell = told } };
        var result = await work.Proposals.ProposeAsync([.. operations], cancellation);
        if (result.Refusal is not null)
            await PauseAsync(RetryMs, cancellation);
    }

    private Task PauseAsync(long pauseMs, CancellationToken cancellation) => Together.RunAsync(
        cancellation, stop => _wake.Reader.ReadAsync(stop).AsTask(),
        stop => Task.Delay(TimeSpan.FromMilliseconds(pauseMs), work.Settings.Time, stop));
}

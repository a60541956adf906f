using Microsoft.Extensions.Logging;
using Orchestrator.Control.Leading;
using Orchestrator.Model;

namespace Orchestrator.Control.Forges;

/// <summary>Runs a <see cref="StatusPoster"/> and a <see cref="PullPoller"/> for each source, so that a dead forge
/// delays no other one.</summary>
internal sealed class StatusLoop(LeaderWork work)
{
    private static readonly TimeSpan s_afterFailure = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, (StatusPoster Poster, GitSource Seen)> _posters = [];

    public async Task RunAsync(CancellationToken cancellation)
    {
        var state = work.Store.State;
        while (true)
        {
            var sources = state.Sources;
            Follow(sources.Values.ToDictionary(source => source.Id), cancellation);
            while (ReferenceEquals(state.Sources, sources))
                state = await work.Store.WaitForRevisionAfterAsync(state.Revision, cancellation);
        }
    }

    private void Follow(Dictionary<string, GitSource> sources, CancellationToken cancellation)
    {
        foreach (var (id, (poster, seen)) in _posters.ToList())
        {
            if (!sources.TryGetValue(id, out var source))
                _posters.Remove(id);
            else
                _posters[id] = (poster, source);
            if (!ReferenceEquals(source, seen))
                poster.Wake();
        }
        foreach (var source in sources.Values.Where(source => !_posters.ContainsKey(source.Id)))
        {
            var poster = new StatusPoster(work, source.Name, source.Id);
            _posters[source.Id] = (poster, source);
            _ = Task.Run(() => ServeAsync(poster, source, cancellation), CancellationToken.None);
        }
    }

    private async Task ServeAsync(StatusPoster poster, GitSource source, CancellationToken cancellation)
    {
        using var owned = poster;
        var pulls = new PullPoller(work, source.Name, source.Id);
        await Task.WhenAll(
            KeepRunningAsync(poster.RunAsync, $"the statuses of source {source.Name}", cancellation),
            KeepRunningAsync(pulls.RunAsync, $"the pull requests of source {source.Name}", cancellation));
    }

    // The failure of one source must not restart all work of the leader.
    private async Task KeepRunningAsync(Func<CancellationToken, Task> run, string what, CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                await run(cancellation);
                return;
            }
            catch (Exception e)
            {
                if (!cancellation.IsCancellationRequested)
                    work.Logger.LogWarning("{What} must wait: {Reason}", what, e.Message);
            }
            await Task.Delay(s_afterFailure, work.Settings.Time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

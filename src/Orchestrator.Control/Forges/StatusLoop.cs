using Orchestrator.Control.Leading;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Control.Forges;

/// <summary>Runs a <see cref="StatusPoster"/> and a <see cref="PullPoller"/> for each source, so that a dead forge
/// delays no other one.</summary>
internal sealed class StatusLoop(LeaderWork work)
{
    private readonly Dictionary<string, (StatusPoster Poster, GitSource Seen)> _posters = [];

    public async Task RunAsync(CancellationToken cancellation)
    {
        // The posters of an earlier attempt have ended with its token.
        _posters.Clear();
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
            Task.Run(() => ServeAsync(poster, source, cancellation), CancellationToken.None).Detach();
        }
    }

    private async Task ServeAsync(StatusPoster poster, GitSource source, CancellationToken cancellation)
    {
        using var owned = poster;
        using var pulls = new PullPoller(work, source.Name, source.Id);
        Task KeepRunningAsync(string name, Func<CancellationToken, Task> run) => work.Supervisor.KeepRunningAsync(
            new BackgroundLoop(name, run) { Subject = $"source {source.Name}" }, cancellation);
        await Task.WhenAll(
            KeepRunningAsync("commit statuses", poster.RunAsync), KeepRunningAsync("pull requests", pulls.RunAsync));
    }
}

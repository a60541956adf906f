using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Registry.Caching;

/// <summary>
/// Lists the tags in the registry that this one caches (the upstream registry). Each list is kept for a while, because
/// clients read long lists in several pages.
/// </summary>
internal sealed class UpstreamTags(RegistryClient upstream, TimeSpan life, TimeProvider time)
{
    private const int ListsMost = 100;

    private readonly SharedTasks<string, IReadOnlyList<string>> _requests = new();
    private readonly Dictionary<string, (IReadOnlyList<string> Tags, long ReadAt)> _lists = [];

    /// <param name="repository">The name of the repository that clients use.</param>
    /// <param name="image">The repository in the upstream registry.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="RegistryException">The upstream registry does not send the list.</exception>
    public async Task<IReadOnlyList<string>> ListAsync(
        string repository, ImageReference image, CancellationToken cancellation) =>
        Find(repository) ?? await _requests.RunAsync(
            repository, async () => Keep(repository, await upstream.ListTagsAsync(image, CancellationToken.None)),
            cancellation);

    private IReadOnlyList<string>? Find(string repository)
    {
        lock (_lists)
            return _lists.TryGetValue(repository, out var list) && IsFresh(list.ReadAt) ? list.Tags : null;
    }

    private IReadOnlyList<string> Keep(string repository, IReadOnlyList<string> tags)
    {
        lock (_lists)
        {
            foreach (var old in _lists.Where(l => !IsFresh(l.Value.ReadAt)).Select(l => l.Key).ToList())
                _lists.Remove(old);
            if (_lists.Count < ListsMost)
                _lists[repository] = (tags, time.GetTimestamp());
        }
        return tags;
    }

    private bool IsFresh(long readAt) => time.GetElapsedTime(readAt) < life;
}

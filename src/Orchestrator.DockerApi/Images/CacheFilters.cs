namespace Orchestrator.DockerApi.Images;

/// <summary>Reads the filters of a prune of the build cache, except for the age.</summary>
/// <param name="filters">Filters as NAME=VALUE.</param>
internal sealed class CacheFilters(IReadOnlyList<string> filters)
{
    private const string Mounts = "type=exec.cachemount";

    public bool OnlyMounts => filters.Contains(Mounts);

    /// <summary>The cache has no ids, labels or further types. A prune with such a filter removes nothing.</summary>
    public string? Warning => filters.FirstOrDefault(filter => filter != Mounts) is not { } other ? null
        : $"the filter {other} is not supported, so nothing is removed; use until or {Mounts}";
}

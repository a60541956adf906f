using Orchestrator.Model;

namespace Orchestrator.Local.UseCases;

/// <summary>Chooses events, as `docker events --filter` does.</summary>
internal sealed class EventFilter
{
    private readonly LocalFilters _filters;

    /// <param name="filters">Filters such as "container=web", "event=die" or "type=volume".</param>
    /// <exception cref="LocalRefusal">A filter is unknown.</exception>
    public EventFilter(IEnumerable<string> filters) =>
        _filters = new LocalFilters(filters, "container", "event", "type", "label", "image", "volume", "network");

    public bool Matches(LocalEvent told) =>
        _filters.Any("type", t => told.Type == t)
        && _filters.Any("event", a => told.Action == a || told.Action.StartsWith(a + ":", StringComparison.Ordinal))
        && _filters.Any("container", c => IsOfContainer(told, c))
        && _filters.Any("volume", v => told.Type == "volume" && told.Id == v)
        && _filters.Any("image", i => ImageOf(told) == i)
        && _filters.Any("network", n => told.Type == "network" && (told.Id == n || told.Attributes["name"] == n))
        && _filters.Labels(told.Attributes);

    private static bool IsOfContainer(LocalEvent told, string container) => told.Type == "container"
        && (told.Attributes.GetValueOrDefault("name", "") == container
            || told.Id.StartsWith(container, StringComparison.Ordinal));

    private static string ImageOf(LocalEvent told) =>
        told.Attributes.GetValueOrDefault("image", told.Type == "image" ? told.Id : "");
}

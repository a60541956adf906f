using Orchestrator.Model;

namespace Orchestrator.Local.UseCases;

/// <summary>Chooses events, as `docker events --filter` does.</summary>
internal sealed class EventFilter
{
    private static readonly string[] s_named = ["container", "network", "service", "node", "secret", "config"];
    private readonly LocalFilters _filters;

    /// <param name="filters">Filters such as "container=web", "event=die" or "type=volume".</param>
    /// <exception cref="LocalRefusal">A filter is unknown.</exception>
    public EventFilter(IEnumerable<string> filters) =>
        _filters = new LocalFilters(filters, [.. s_named, "event", "type", "label", "image", "volume", "scope"]);

    public static string ScopeOf(LocalEvent told) => told.Type is "service" or "node" or "secret" or "config"
        || (told.Type == "network" && told.Attributes.GetValueOrDefault("type") == "overlay") ? "swarm" : "local";

    public bool Matches(LocalEvent told) =>
        _filters.Any("type", t => told.Type == t)
        && _filters.Any("event", a => told.Action == a || told.Action.StartsWith(a + ":", StringComparison.Ordinal))
        && _filters.Any("scope", scope => ScopeOf(told) == scope)
        && s_named.All(type => _filters.Any(type, name => IsOf(told, type, name)))
        && _filters.Any("volume", v => told.Type == "volume" && told.Id == v)
        && _filters.Any("image", image => $"{ImageOf(told)}:".StartsWith($"{image}:", StringComparison.Ordinal))
        && _filters.Labels(told.Attributes);

    private static bool IsOf(LocalEvent told, string type, string name) => told.Type == type
        && (told.Attributes.GetValueOrDefault("name") == name || told.Id.StartsWith(name, StringComparison.Ordinal));

    private static string ImageOf(LocalEvent told) =>
        told.Attributes.GetValueOrDefault("image", told.Type == "image" ? told.Id : "");
}

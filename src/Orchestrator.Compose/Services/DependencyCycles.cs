using Orchestrator.Compose.Fields;
using Orchestrator.Model;

namespace Orchestrator.Compose.Services;

/// <summary>Reports services that wait for each other in a cycle, because they would never start.</summary>
internal static class DependencyCycles
{
    public static void Check(Field root, StackSpec spec)
    {
        var waiting = spec.Services.ToDictionary(s => s.Name, s => s.DependsOn.Select(d => d.Service).ToHashSet());
        // Repeatedly remove the services that wait for no other service in the list, because they can start. The
        // remaining ones are in a cycle, or wait for a service in a cycle.
        while (waiting.Where(w => !w.Value.Any(waiting.ContainsKey)).Select(w => w.Key).ToList() is { Count: > 0 } free)
            free.ForEach(name => waiting.Remove(name));
        if (waiting.Count > 0 && Field(root, Ring(waiting)[0]) is { } service)
            service.RefuseKey(
                $"{service.Key} forms a cycle: {string.Join(" -> ", Ring(waiting))}; remove one of them");
    }

    private static List<string> Ring(Dictionary<string, HashSet<string>> waiting)
    {
        var walk = new List<string> { waiting.Keys.Order(StringComparer.Ordinal).First() };
        while (walk.IndexOf(walk[^1]) == walk.Count - 1)
            walk.Add(waiting[walk[^1]].Where(waiting.ContainsKey).Order(StringComparer.Ordinal).First());
        return walk[walk.IndexOf(walk[^1])..];
    }

    private static bool IsWaiting(string key) =>
        key is "depends_on" or "links" or "network_mode" or "pid" or "ipc" or "volumes_from";

    private static Field? Field(Field root, string service) =>
        root.Entries().Where(e => e.Key == "services").SelectMany(s => s.Entries()).Where(s => s.Key == service)
            .SelectMany(s => s.Entries()).Where(k => IsWaiting(k.Key))
            .OrderBy(k => k.Key, StringComparer.Ordinal).Cast<Field?>().FirstOrDefault();
}

using System.Globalization;
using Orchestrator.Model.Secrets;

namespace Orchestrator.Model.Stacks;

/// <summary>Shows users that the content of a secret or config changed, but never the content.</summary>
internal static class SecretFields
{
    /// <summary>Returns a line for each secret or config of a service that differs, such as "secret db_password:
    /// changed".</summary>
    public static IEnumerable<string> Differences(ContainerSpec? before, ContainerSpec? after)
    {
        var (old, now) = (Of(before), Of(after));
        foreach (var name in old.Keys.Union(now.Keys, StringComparer.Ordinal).Order(StringComparer.Ordinal))
        {
            var (was, becomes) = (old.GetValueOrDefault(name) ?? [], now.GetValueOrDefault(name) ?? []);
            if (Places(was) != Places(becomes))
                yield return $"{name}: {Places(was)} -> {Places(becomes)}";
            else if (!was.Select(m => m.Version).SequenceEqual(becomes.Select(m => m.Version)))
                yield return $"{name}: changed";
        }
    }

    public static IEnumerable<PlannedAction> Actions(StackSpec? before, StackSpec after)
    {
        var (old, now) = (ByName(before), ByName(after));
        foreach (var (kind, name) in old.Keys.Union(now.Keys).OrderBy(k => k.Kind, StringComparer.Ordinal).ThenBy(k => k.Name, StringComparer.Ordinal))
        {
            var (was, becomes) = (old.GetValueOrDefault((kind, name)), now.GetValueOrDefault((kind, name)));
            var verb = was is null ? PlannedVerb.Create : becomes is null ? PlannedVerb.Remove
                : was.Equals(becomes) ? PlannedVerb.Unchanged : PlannedVerb.Update;
            var action = new PlannedAction { Verb = verb, Kind = kind, Name = name };
            if (verb == PlannedVerb.Update && was!.Version != becomes!.Version)
                action.Fields.Add("content: changed");
            yield return action;
        }
    }

    private static Dictionary<string, List<SecretMount>> Of(ContainerSpec? container) =>
        container?.Secrets.GroupBy(m => $"{SecretRules.Name(m.Kind)} {m.Source}", StringComparer.Ordinal).ToDictionary(g => g.Key, g => g.ToList(), StringComparer.Ordinal) ?? [];

    private static string Places(List<SecretMount> mounts) => mounts.Count == 0 ? "(none)" : string.Join(", ", mounts.Select(Place));

    private static string Place(SecretMount mount) => mount.Target
        + (mount.Uid != 0 || mount.Gid != 0 ? string.Create(CultureInfo.InvariantCulture, $" of {mount.Uid}:{mount.Gid}") : "")
        + (mount.Mode != 0 ? " mode 0" + Convert.ToString(mount.Mode, 8) : "");

    private static Dictionary<(string Kind, string Name), SecretSpec> ByName(StackSpec? stack) =>
        stack?.Secrets.ToDictionary(s => (SecretRules.Name(s.Kind), s.Name)) ?? [];
}

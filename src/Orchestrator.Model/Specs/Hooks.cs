namespace Orchestrator.Model.Specs;

/// <summary>The commands of <c>post_start</c> and <c>pre_stop</c>.</summary>
public static class Hooks
{
    public const int Most = 20;

    /// <summary>Returns each hook with its place in the file, such as "post_start[0]".</summary>
    public static IEnumerable<(string Name, Hook Hook)> NamedHooks(this ContainerSpec? container) => container is null
        ? [] : Named("post_start", container.PostStart).Concat(Named("pre_stop", container.PreStop));

    public static IEnumerable<(string Name, Hook Hook)> Named(string key, IEnumerable<Hook> hooks) =>
        hooks.Select((hook, index) => (FormattableString.Invariant($"{key}[{index}]"), hook));

    internal static IEnumerable<string> Errors(ContainerSpec container)
    {
        if (Math.Max(container.PostStart.Count, container.PreStop.Count) > Most)
            yield return $"post_start or pre_stop has too many hooks; each may have {Most}";
        foreach (var (name, _) in container.NamedHooks().Where(each => each.Hook.Command.Count == 0))
            yield return $"{name} has no command";
    }
}

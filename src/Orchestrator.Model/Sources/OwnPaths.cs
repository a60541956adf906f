using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Templating;

namespace Orchestrator.Model.Sources;

/// <summary>Gives a stack the permits for writable mounts of its own checkout, if the cluster's owner has added the
/// source. A container can put a link into a writable directory, so no such path may lie inside another one.</summary>
public static class OwnPaths
{
    /// <summary>Returns the permits that the spec of this caller gets when it is applied.</summary>
    public static IReadOnlyList<string> Find(ClusterState state, Login? caller, StackSpec spec) =>
        caller?.Run is { } run && state.Sources.GetValueOrDefault(run.Source) is { } source
            ? Find(
                SourceOwner.Of(state, source, caller.CreatedMs).Rights, state.Accounts.PolicyOf(spec.Name), spec,
                RootsOf(source, state.Stacks.GetValueOrDefault, spec.Name))
            : [];

    /// <summary>Returns the directories that count as the stack's checkout. A renamed stack keeps its data below its
    /// former name, and an adopted one where it has been.</summary>
    internal static List<string> RootsOf(GitSource source, Func<string, Stack?> stacks, string name) =>
    [
        SourceLayout.RootOf(name),
        .. (stacks(name)?.FormerNames ?? []).Where(former => stacks(former) is null).Select(SourceLayout.RootOf),
        .. source.Settings.Adopted.Contains(name) && source.FindStack(name)?.Deployed is null
            ? stacks(name)?.Spec.Services.SelectMany(service => DataPaths.Written(name, service, 1)) ?? [] : [],
    ];

    internal static IReadOnlyList<string> Find(Rights owner, StackPolicy policy, StackSpec spec, List<string> roots)
    {
        if (!owner.OwnsCluster)
            return [];
        var written = spec.Services.SelectMany(service => NodeNeeds.Of(spec.Name, service))
            .Where(need => need.Kind == "path").DistinctBy(need => need.Value).ToList();
        var (writable, readable) = (ValuesOf(policy, "path:"), ValuesOf(policy, "read-path:"));
        return
        [
            .. from need in written
               where IsInCheckout(roots, need.Value) && !Permits.Allow(policy.Permits, need)
               where !writable.Concat(written.Select(other => other.Value))
                   .Any(other => other != need.Value && DataPaths.Overlap(other, need.Value))
               where !readable.Exists(other => other != need.Value && DataPaths.IsWithin(other, need.Value))
               select need.Permit,
        ];
    }

    private static List<string> ValuesOf(StackPolicy policy, string kind) =>
        [.. policy.Permits.Where(p => p.StartsWith(kind, StringComparison.Ordinal)).Select(p => p[kind.Length..])];

    private static bool IsInCheckout(List<string> roots, string path) =>
        roots.Exists(root => DataPaths.IsWithin(path, root))
        && path == DataPaths.Normalize(path) && !path.Split('/').Contains("..") && !path.Contains('*')
        && !TextTemplate.IsTemplate(path);
}

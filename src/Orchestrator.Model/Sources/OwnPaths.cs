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
            ? Find(SourceOwner.Of(state, source, caller.CreatedMs).Rights, state.Accounts.PolicyOf(spec.Name), spec)
            : [];

    internal static IReadOnlyList<string> Find(Rights owner, StackPolicy policy, StackSpec spec)
    {
        if (!owner.OwnsCluster)
            return [];
        var written = spec.Services.SelectMany(service => NodeNeeds.Of(spec.Name, service))
            .Where(need => need.Kind == "path").DistinctBy(need => need.Value).ToList();
        var (writable, readable) = (ValuesOf(policy, "path:"), ValuesOf(policy, "read-path:"));
        return
        [
            .. from need in written
               where IsInCheckout(spec.Name, need.Value) && !Permits.Allow(policy.Permits, need)
               where !writable.Concat(written.Select(other => other.Value))
                   .Any(other => other != need.Value && DataPaths.Overlap(other, need.Value))
               where !readable.Exists(other => other != need.Value && DataPaths.IsWithin(other, need.Value))
               select need.Permit,
        ];
    }

    private static List<string> ValuesOf(StackPolicy policy, string kind) =>
        [.. policy.Permits.Where(p => p.StartsWith(kind, StringComparison.Ordinal)).Select(p => p[kind.Length..])];

    private static bool IsInCheckout(string stack, string path) => DataPaths.IsWithin(path, SourceLayout.RootOf(stack))
        && path == DataPaths.Normalize(path) && !path.Split('/').Contains("..") && !path.Contains('*')
        && !TextTemplate.IsTemplate(path);
}

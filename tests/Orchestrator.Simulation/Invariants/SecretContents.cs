using Orchestrator.Model;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A secret's content is kept exactly as long as a service, a version in its history or a live replica uses
/// it, or an earlier apply names it.</summary>
internal sealed class SecretContents(SimulatedCluster cluster) : Invariant(cluster)
{
    public override void Check()
    {
        var state = Cluster.Log.Newest;
        var specs = state.Services.Values.SelectMany(s => s.History.Select(v => v.Spec).Append(s.Spec))
            .Concat(state.Replicas.Values.Where(r => r.IsLive()).Select(r => r.Spec));
        var named = specs.SelectMany(s => s.Container.Secrets).Select(m => m.Version).ToHashSet(StringComparer.Ordinal);
        if (named.FirstOrDefault(v => !state.Secrets.ContainsKey(v)) is { } gone)
            throw Violation($"{gone} is gone though it is used");
        named.UnionWith(state.Histories.Values.SelectMany(history => history.Applies).SelectMany(a => a.Spec.Services)
            .SelectMany(spec => spec.Container.Secrets).Select(mount => mount.Version));
        if (state.Secrets.Keys.FirstOrDefault(v => !named.Contains(v)) is { } left)
            throw Violation($"{left} is there though nobody uses it");
    }
}

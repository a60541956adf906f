using Orchestrator.Model.Backups;
using Orchestrator.Model.Images;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Restoring;

/// <summary>Chooses the node for lost data. It repeats the former layout, because the services have fitted into that.
/// </summary>
public sealed class RestoreTargets(ClusterState state)
{
    private readonly IReadOnlyList<DataCopy> _all = new SavedData(state).Copies;

    /// <returns>The node, or else the reason why there is none.</returns>
    public (Node? Node, string Reason) Choose(DataCopy data)
    {
        if (state.Nodes.GetValueOrDefault(data.Copy.NodeId) is { Status: NodeStatus.NodeReady } own)
            return (own, "");
        var unit = UnitOf(data);
        var nodes = state.Nodes.Values.Where(CopyRules.IsLive).ToList();
        if (nodes.FindAll(node => HasPartOf(unit, node)) is [_, ..] begun)
            nodes = begun;
        if (nodes.Count == 0)
            return (null, "no node is ready; add one with `orc node add`");
        nodes.RemoveAll(node => unit.Exists(part => IsTaken(part, node)));
        if (nodes.Count == 0)
            return (null, "each node has another copy of it; add one with `orc node add`");
        var services = unit.SelectMany(part => part.Mounts).Select(mount => mount.Service).Distinct().ToList();
        foreach (var service in services)
            if (nodes.RemoveAll(node => !NodeRules.Suits(service.Spec, node, state.Cluster)) > 0 && nodes.Count == 0)
                return (null, $"no node has the platform of {service.Id} and meets its constraints "
                    + $"[{string.Join(", ", service.Spec.Constraints)}]; `orc node label` gives a node labels");
        var needsPool = services.Exists(service => service.Spec.Container.Mounts.Any(m => m.Standby is not null));
        var needsNfs = services.Exists(service => service.Spec.HasSharedVolume());
        var best = nodes.MinBy(node => (
            needsNfs && !node.Description.HasNfs, needsPool && !node.Description.KeepsStandbys, RankOf(node, data)));
        return (best, "");
    }

    // The services of a stack may share volumes or be sidecars, so all its data of one machine stays together.
    private List<DataCopy> UnitOf(DataCopy data)
    {
        var (unit, outside) = (new List<DataCopy>(), _all.Where(each => each.Copy.NodeId == data.Copy.NodeId).ToList());
        var stacks = StacksOf(data).ToHashSet();
        while (outside.FindIndex(each => stacks.Overlaps(StacksOf(each))) is >= 0 and var index)
        {
            unit.Add(outside[index]);
            stacks.UnionWith(StacksOf(outside[index]));
            outside.RemoveAt(index);
        }
        return unit;
    }

    private bool HasPartOf(List<DataCopy> unit, Node node) => _all.Any(placed => placed.Copy.NodeId == node.Id
        && OriginsOf(placed).Contains(unit[0].Copy.NodeId)
        && unit.SelectMany(StacksOf).Intersect(StacksOf(placed)).Any());

    // A schedule names its copy by the hostname, so a node must not get the copy of another machine with its name.
    private static bool IsTaken(DataCopy data, Node node) => data.Volume.Copies.Any(other =>
        other != data.Copy && !other.LeftBehind && (other.NodeId == node.Id || other.RemovedNode == node.Hostname));

    private (bool, bool, bool, int) RankOf(Node node, DataCopy data)
    {
        var held = _all.Where(each => each.Copy.NodeId == node.Id).ToList();
        return (
            node.Hostname != data.Hostname, !held.Exists(each => OriginsOf(each).Contains(data.Copy.NodeId)),
            _all.Any(each => each.Copy.RemovedNode == node.Hostname), held.Count);
    }

    private static IEnumerable<string> OriginsOf(DataCopy data) => data.Volume.Copies
        .Where(old => old.LeftBehind && old.Identity?.Id == data.Copy.Identity?.Id).Select(old => old.NodeId);

    private static IEnumerable<string> StacksOf(DataCopy data) =>
        data.Mounts.Select(mount => mount.Service.Stack).Append(data.Volume.Stack);
}

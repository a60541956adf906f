using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Placement;

/// <summary>Volumes that leave a node together, because the same replicas use them.</summary>
/// <param name="To">Null if no other node can run all of these replicas.</param>
public sealed record VolumeDeparture(IReadOnlyList<string> Volumes, IReadOnlyList<string> ServiceIds, Node? To)
{
    /// <summary>Lists the data that a drain would leave behind. A standby needs no move, and the files of a global
    /// service belong to their node.</summary>
    /// <param name="avoided">The ids of nodes that get no data.</param>
    public static List<VolumeDeparture> From(ClusterState state, Node node, IReadOnlySet<string> avoided)
    {
        var targets = state.Nodes.Values.Where(other => other.Id != node.Id && !avoided.Contains(other.Id)).ToList();
        return FindGroups(state, node).ConvertAll(group => new VolumeDeparture(
            [.. group.Select(use => use.Volume).Distinct()], [.. group.Select(use => use.Service.Id).Distinct()],
            ChooseNode(state, node, targets, [.. group.Select(use => (use.Service, use.Slot)).Distinct()])));
    }

    /// <summary>Returns the volume, followed by those that its replicas need on the same node.</summary>
    public static List<string> Together(ClusterState state, Node node, string volume) =>
    [
        .. FindGroups(state, node).Where(group => group.Exists(use => use.Volume == volume))
            .SelectMany(group => group, (_, use) => use.Volume).Prepend(volume).Distinct(),
    ];

    /// <summary>Returns the reason why the volumes cannot leave the node, or null if they can.</summary>
    public string? FindObstacle(Node from) => To is not null ? null
        : $"volume {Volumes[0]} cannot leave {from.Hostname}, because no other node can run "
            + $"{string.Join(" and ", ServiceIds)}; make room, or drain the node without --move-volumes";

    private static List<List<(string Volume, Service Service, int Slot)>> FindGroups(ClusterState state, Node node)
    {
        var groups = new List<List<(string Volume, Service Service, int Slot)>>();
        foreach (var use in FindUses(state, node))
        {
            var joined = groups.FindAll(group => group.Exists(other => other.Volume == use.Volume
                || (other.Service.Id, other.Slot) == (use.Service.Id, use.Slot)));
            groups.RemoveAll(joined.Contains);
            groups.Add([.. joined.SelectMany(group => group), use]);
        }
        return groups;
    }

    private static IEnumerable<(string Volume, Service Service, int Slot)> FindUses(ClusterState state, Node node) =>
        from volume in state.Volumes.Values
        let copy = volume.On(node.Id)
        where copy is { Filled: true, LeftBehind: false, Standby: null } && copy.IsOnlyHere()
        from user in copy.Users
        let service = state.Services.GetValueOrDefault(user.ServiceId)
        where service is { Spec.Mode: not ServiceMode.Global } && UseRecords.IsAsked(service, user)
        select (volume.Name, service, user.Slot);

    private static Node? ChooseNode(
        ClusterState state, Node from, List<Node> targets, List<(Service Service, int Slot)> slots)
    {
        var first = slots[0].Service;
        var ranking = new Scheduler(state);
        var placing = new Placing(ranking, first.Id, first.Spec);
        return targets.Where(node => slots.TrueForAll(each => HasOtherData(state, each, from, node)))
            .OrderBy(node => placing.RankOf(ranking.CandidateOf(node)))
            .FirstOrDefault(node => Fits(new Scheduler(state), slots, node));
    }

    // A restore may have brought one volume of a slot to another node, and the rest must follow it.
    private static bool HasOtherData(ClusterState state, (Service Service, int Slot) user, Node from, Node to) =>
        VolumeNames.Tying(user.Service.Stack, user.Service.Spec, user.Slot)
            .Select(name => state.Volumes.GetValueOrDefault(name)?.Of(user.Service.Id, user.Slot))
            .All(copy => copy is not { Filled: true } || !copy.IsOnlyHere() || copy.NodeId == from.Id
                || copy.NodeId == to.Id);

    // The replicas arrive together, so each one's neighbours still run on the old node.
    private static bool Fits(Scheduler scheduler, List<(Service Service, int Slot)> slots, Node node) =>
        slots.TrueForAll(each =>
        {
            var spec = each.Service.Spec.Clone();
            spec.Affinity.Clear();
            return scheduler.PlaceOn(each.Service.Id, spec, node).Placed.Count > 0;
        });
}

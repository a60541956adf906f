using Orchestrator.Model.Findings;
using Orchestrator.Model.Placement;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>Tells users where the members of a replicated system would lose their majority.</summary>
internal static class MemberChecks
{
    public static IEnumerable<ChangeFinding> Of(ClusterState before, ClusterState after) =>
        MemberGroup.In(before).Select(system => OfDeparture(system, after)).OfType<ChangeFinding>();

    /// <summary>No change is needed for members to meet on a node, so this is a reminder.</summary>
    public static IEnumerable<Finding> FindSharedNodes(ClusterState state) =>
        from system in state.Nodes.Count > 1 ? MemberGroup.In(state) : []
        from slot in system.Slots
        from nodeId in system.FindHomes(slot.Spec, slot.Slot).Distinct()
        group system.NameOf(slot.Spec.Name, slot.Slot) by (system.Stack, system.First, nodeId) into together
        where together.Count() > 1 && state.Nodes.ContainsKey(together.Key.nodeId)
        select new Finding
        {
            Subject = "members-on-one-node", Stack = together.Key.Stack,
            About = ServiceIds.Of(together.Key.Stack, together.Key.First),
            Problem = $"{Join(together)} of stack {together.Key.Stack} seem to keep copies of the same data, but have "
                + $"their files on one node, {state.Nodes[together.Key.nodeId].Hostname}",
            Remedy = "give each its own node with `orc volume move VOLUME NODE --stop`",
        };

    private static ChangeFinding? OfDeparture(MemberGroup system, ClusterState after)
    {
        var leaving = system.Serving.FindAll(replica => MustLeave(system, after, replica));
        // Members whose data follows them stop one after the other.
        var followed = leaving.FindAll(replica => after.Nodes.GetValueOrDefault(replica.NodeId)?.MovesVolumes == true);
        leaving.RemoveAll(followed.Skip(1).Contains);
        var remaining = system.Serving.Count - leaving.Count;
        if (leaving.Count == 0 || remaining >= system.Needed)
            return null;
        var down = system.Slots.Select(each => system.NameOf(each.Spec.Name, each.Slot))
            .Except(system.Serving.Select(replica => system.NameOf(replica.Service, replica.Slot))).ToList();
        var names = Join(leaving.Select(replica => system.NameOf(replica.Service, replica.Slot)));
        var lack = $"only {remaining} of {system.Members.Count} members in stack {system.Stack} would serve, which is "
            + "no majority";
        return new ChangeFinding(
            FindingKind.Outage, system.First,
            leaving.Exists(replica => IsDrained(after, replica.NodeId))
                ? $"the drain waits, because without {names}, {lack}" : $"while {names} moves, {lack}",
            down.Count > 0 ? $"bring back {Join(down)}" : "give each member its own node");
    }

    private static bool IsDrained(ClusterState state, string nodeId) =>
        state.Nodes.GetValueOrDefault(nodeId)?.Availability == Availability.Drain;

    // A drain takes a member from its node, and so does the move of its volume.
    private static bool MustLeave(MemberGroup system, ClusterState after, Replica replica)
    {
        var (spec, nodeId) = (system.State.Services[replica.ServiceId].Spec, replica.NodeId);
        if (IsDrained(after, nodeId) && !IsDrained(system.State, nodeId))
            return true;
        return system.FindHomes(spec, replica.Slot).Count(home => home == nodeId)
            > (system with { State = after }).FindHomes(spec, replica.Slot).Count(home => home == nodeId)
            && after.Services.GetValueOrDefault(replica.ServiceId) is { Removing: false } next
            && next.Spec.Equals(spec);
    }

    private static string Join(IEnumerable<string> names) => string.Join(", ", names);
}

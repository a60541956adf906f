using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>Finds the data that must follow its services, because of a drain, a constraint or a larger reservation.
/// The reconciler lets these replicas run on, the leader moves their volumes, and the plan and the forecast tell of
/// it. All of them read the state alone, so a new leader goes on.</summary>
public static class VolumeDepartures
{
    public static IReadOnlyList<VolumeDeparture> Of(ClusterState state)
    {
        var all = new List<VolumeDeparture>();
        foreach (var node in state.FormatLevel >= FormatLevel.Eighth ? FindNodes(state) : [])
            foreach (var group in FindGroups(state, node).Where(uses => uses.Exists(use => use.MustLeave(state, node))))
                // The data of a preview is only a copy, so it keeps no node from becoming empty.
                if (new VolumeDeparture(state, node, group, [.. all]) is var departure
                    && !(group.TrueForAll(use => PreviewNames.IsPreview(use.Service.Stack))
                        && departure.Obstacle is not null))
                    all.Add(departure);
        return all;
    }

    /// <summary>Returns whether a departure of an earlier state still stands. During a long copy, the file may have got
    /// other constraints, or the service another volume.</summary>
    public static bool IsDue(ClusterState state, VolumeDeparture departure) => Of(state)
        .Any(now => now.From.Id == departure.From.Id && now.Volumes.ToHashSet().SetEquals(departure.Volumes));

    /// <summary>Returns whether a drain of the node would have data to move.</summary>
    public static bool HasData(ClusterState state, Node node) => FindGroups(state, node).Count > 0;

    /// <summary>Returns the volume, followed by those that its replicas need on the same node.</summary>
    public static List<string> Together(ClusterState state, Node node, string volume) =>
    [
        .. FindGroups(state, node).Where(group => group.Exists(use => use.Volume.Name == volume))
            .SelectMany(group => new VolumeDeparture(state, node, group, []).Volumes).Prepend(volume).Distinct(),
    ];

    /// <summary>Returns whether a departure may stop its replicas now.</summary>
    /// <param name="all">The result of <see cref="Of"/> for this state.</param>
    public static bool MayBegin(ClusterState state, VolumeDeparture departure, IReadOnlyList<VolumeDeparture> all)
    {
        var serving = departure.Replicas.Where(replica => replica.IsServing()).ToList();
        var leaving = new HashSet<string>();
        var turns = new MemberTurns(state, leaving);
        return departure.Obstacle is null && departure.Copies.All(copy => copy.Held.Length == 0)
            && !departure.Replicas.Any(NodeRules.WaitsForNode)
            && serving.TrueForAll(replica => state.Services.GetValueOrDefault(replica.ServiceId) is not { } service
                || (DisruptionBudget.Allows(state, service, replica, leaving)
                    && turns.FindWait(service, replica) is null))
            && (serving.Count == 0 || FindArriving(state, departure.Services, all) is null);
    }

    /// <summary>Returns a replica in the stacks of these services whose data has moved, and that does not serve again.
    /// It may be another member of the same database, so the next one must not stop yet.</summary>
    public static Replica? FindArriving(
        ClusterState state, IEnumerable<Service> services, IReadOnlyList<VolumeDeparture> all)
    {
        var leaving = all.SelectMany(each => each.Slots).Select(each => (each.Service.Id, each.Slot)).ToHashSet();
        return (from stack in services.GroupBy(service => service.Stack, service => service.Name)
                let present = state.Services.Values.Where(each => each.Stack == stack.Key && each.Run is null).ToList()
                let members = FindFellows(present, [.. stack])
                from service in present
                where service.Spec.Job is null
                from use in DataUse.Of(state, service)
                where use.Copy.Arrival.Length > 0 && !leaving.Contains((service.Id, use.Slot))
                    && state.Nodes.GetValueOrDefault(use.Copy.NodeId).Answers()
                from replica in state.ReplicasOf(service.Id).Slot(use.Slot).All.TakeLast(1)
                where replica.IsLive() && !replica.IsServing()
                    && (members.Contains(service.Name) || IsStarting(replica))
                select replica).FirstOrDefault();
    }

    /// <summary>Marks the stacks whose data the raise to format level 8 would set in motion.</summary>
    internal static void HoldBack(Draft draft)
    {
        var state = draft.Before;
        var names = from service in state.Services.Values
                    from use in DataUse.Of(state, service)
                    where state.Nodes.TryGetValue(use.Copy.NodeId, out var node) && use.MustLeave(state, node)
                    select service.Stack;
        foreach (var name in names.Distinct())
            if (draft.Stack(name) is { } stack)
                draft.Amend(new Stack(stack) { KeepsDataInPlace = true });
    }

    private static HashSet<string> FindFellows(List<Service> stack, HashSet<string> names) =>
    [
        .. Members.In(stack.Select(service => service.Spec)).Select(system => system.Services.Select(spec => spec.Name))
            .Where(names.Overlaps).SelectMany(fellows => fellows).Concat(names),
    ];

    private static bool IsStarting(Replica replica) => replica.FailuresInRow == 0 && (replica.IsPlaced()
        ? replica.State() < ReplicaState.Running || replica.Observed.Health == Health.Starting
        : replica.WhyWaiting() == ReplicaReason.DataMoves);

    // A node that is away cannot send its files, and one that reboots comes back with them.
    private static IEnumerable<Node> FindNodes(ClusterState state)
    {
        var isDraining = state.Nodes.Values.Any(node => node.MovesVolumes);
        return (from service in state.Services.Values
                where isDraining || service.Spec.Constraints.Count > 0 || service.Spec.Reservations is not null
                from use in DataUse.Of(state, service)
                let node = state.Nodes.GetValueOrDefault(use.Copy.NodeId)
                where node.Answers() && !node.IsShuttingDown() && use.MustLeave(state, node)
                select node).DistinctBy(node => node.Id);
    }

    private static List<List<DataUse>> FindGroups(ClusterState state, Node node)
    {
        var groups = new List<List<DataUse>>();
        var uses = state.Services.Values.SelectMany(service => DataUse.Of(state, service));
        foreach (var use in uses.Where(use => use.Copy.NodeId == node.Id))
        {
            var joined = groups.FindAll(group => group.Exists(use.IsConnectedTo));
            groups.RemoveAll(joined.Contains);
            groups.Add([.. joined.SelectMany(group => group), use]);
        }
        return groups;
    }
}

using Orchestrator.Model.Fencing;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Placement;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Standbys;

/// <summary>Decides which nodes can take over a group of volumes with its replicas.</summary>
public static class StandbyPlaces
{
    // Another standby needs a whole copy, so a reboot must not cause one.
    private const long PatienceMs = 120_000;

    /// <summary>Returns the reason why the node cannot take over the group now, or null if it can.</summary>
    public static string? Obstacle(StandbyGroup group, StandbyFacts facts, Node node) =>
        node.Status != NodeStatus.NodeReady ? $"{node.Hostname} is down"
        : node.Availability != Availability.Active ? $"{node.Hostname} is drained"
        : StandbyRules.Obstacle(node) is { } missing ? missing
        : facts.Reports.GetValueOrDefault(node.Id)?.Obstacle is { Length: > 0 } reported
            ? $"{node.Hostname} cannot start containers: {reported}"
        : node.Condition is { Empties: true } ? $"{node.Hostname} is {node.DescribeCondition()}"
        : group.Volumes.FirstOrDefault(volume => volume.On(node.Id) is { LeftBehind: false }) is { } other
            ? $"{node.Hostname} has volume {other.Name} already"
        : (group.Clients is [_, ..] clients ? PrimaryPlaces.FindMisfit(group.State, node, clients) : null)
            ?? Misfit(group, node)
            ?? group.Followers.Where(m => !NodeRules.Allows(m.Service, node, group.State.Cluster))
                .Select(m => $"the constraints of {m.Service.Id} exclude {node.Hostname}").FirstOrDefault();

    /// <summary>Returns the reason why the replicas could not follow their volumes to any node.</summary>
    public static string? Tie(StandbyGroup group) =>
        (from member in @group.Followers
         from name in VolumeNames.Local(member.Service.Stack, member.Service.Spec, member.Slot)
         where !@group.Has(name)
             && @group.State.Volumes.GetValueOrDefault(name)?.On(@group.OwnerId) is { LeftBehind: false } copy
             && copy.IsOnlyHere()
         select $"{member.Service.Id} also needs {name}, which has no standby").FirstOrDefault();

    /// <summary>Returns the id of the node that shall be the standby, or an empty text if there is none.</summary>
    internal static string Choose(StandbyGroup group, StandbyFacts facts)
    {
        if (facts.On(group.Record.NodeId, group).Any(copy => copy.IsStuck)
            && facts.ProblemOn(group.OwnerId, group) is null && NextInTurn(group, facts) is { } next)
            return next.Id;
        if (group.Standby is { } present && (present.Answers()
            ? Obstacle(group, facts, present) is null || MayBeOnTrial(group, facts, present)
            : !group.MustLeave && facts.SilenceOf(present.Id).Ms < PatienceMs))
            return present.Id;
        // A node that has snapshots of the volumes needs only the changes since then.
        var best = group.State.Ranking.Select(rank => group.State.Nodes[rank.NodeId])
            .OrderByDescending(node => node.IsFit()).ThenBy(node => LoneServer.IsOnServer(group.State, node))
            .ThenByDescending(node => facts.On(node.Id, group).Count())
            .ThenBy(node => facts.Reports.GetValueOrDefault(node.Id)?.Volumes.Count ?? 0)
            .FirstOrDefault(node => Obstacle(group, facts, node) is null);
        return (best ?? group.Standby)?.Id ?? "";
    }

    // After a reboot, an agent may register before its trials of isolation have ended.
    private static bool MayBeOnTrial(StandbyGroup group, StandbyFacts facts, Node node) =>
        !group.MustLeave && group.Members.Any(member => !NodeOffers.Offers(node, member.Service.Spec))
        && facts.ClusterMs + (group.State.Cluster?.ClockShiftMs ?? 0) - node.StatusSinceMs < PatienceMs;

    // The order of the ids keeps two failing nodes from passing the work to each other.
    private static Node? NextInTurn(StandbyGroup group, StandbyFacts facts) => group.State.Nodes.Values
        .OrderBy(node => string.CompareOrdinal(node.Id, group.Record.NodeId) <= 0)
        .FirstOrDefault(node => Obstacle(group, facts, node) is null);

    private static string? Misfit(StandbyGroup group, Node node)
    {
        var scheduler = new Scheduler(group.State);
        foreach (var (service, _) in group.Followers.Where(m => m.Slot <= Math.Max(1, m.Service.Spec.Replicas)))
        {
            // The neighbours that a replica needs are on the owner now, and are placed anew with it.
            var spec = service.Spec.Clone();
            spec.Affinity.Clear();
            if (scheduler.PlaceAmong(service.Id, spec, [node]).Refusals is [{ } refusal] && refusal != Filter.StaysOn)
                return $"{service.Id} cannot run on {node.Hostname} ({refusal.Explain})";
        }
        return null;
    }
}

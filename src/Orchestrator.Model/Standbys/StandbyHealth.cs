using Orchestrator.Model.Backups;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Standbys;

/// <summary>Tells users whether their volumes would survive the loss of a node.</summary>
public static class StandbyHealth
{
    private const long LagMsMax = 60_000;

    public static StandbyStatus StatusOf(StandbyGroup group, StandbyFacts facts)
    {
        var status = new StandbyStatus
        {
            Hostname = group.Standby?.Hostname ?? "",
            MaxLossMs = group.Policy?.MaxLossMs ?? 0,
            Problem = ProblemOf(group, facts) ?? "",
            ReceivedBytes = facts.On(group.Record.NodeId, group).FirstOrDefault()?.ReceivedBytes ?? 0,
        };
        if (facts.CopyOn(group.Record.NodeId, group) is { } copy)
            status.LagMs = facts.LagMs(copy);
        return status;
    }

    public static IEnumerable<Finding> Findings(ClusterState state, StandbyFacts facts) =>
    [
        .. from each in StandbyGroups.Of(state)
           // A doubt about the files has a finding of its own.
           let problem = each.Policy is null || each.Doubt is not null ? null : ProblemOf(each, facts)
           where problem is not null
           select new Finding
           {
               Subject = "standby", About = each.Volumes[0].Name, Stack = each.Volumes[0].Stack,
               Problem = $"volume {each.Names}: {problem}", Remedy = RemedyFor(state, each, facts),
               Cause = new[] { each.Owner, each.Standby }.FirstOrDefault(node => node?.Status == NodeStatus.NodeDown)
                   ?.Hostname ?? "",
           },
        .. from each in StandbyGroups.Of(state)
           let problem = each.Policy is null ? null : LoneServer.ProblemOf(state, each.Specs, each.Owner, each.Standby)
           where problem is not null
           select new Finding
           {
               Subject = "standby", Part = "server", About = each.Volumes[0].Name, Stack = each.Volumes[0].Stack,
               Problem = $"volume {each.Names}: {problem}", Remedy = LoneServer.Remedy,
           },
        .. from report in facts.Reports
           from pooled in report.Value.Volumes
           from snapshot in pooled.Unsent.TakeLast(1)
           select Unsent(state, report.Key, pooled.Name, snapshot),
    ];

    private static string RemedyFor(ClusterState state, StandbyGroup group, StandbyFacts facts)
    {
        if (group.IsOwnerReady)
            return "see docs/reference/standby.md#problems";
        if (StandbyPlan.FailoverObstacle(group, facts) is null)
            return "wait, because the cluster continues with the standby by itself";
        if (group.Standby is { Status: NodeStatus.NodeReady, Availability: Availability.Drain } drained)
            return $"start {group.OwnerName}, or run orc node activate {drained.Hostname}, which has its copy";
        var isSaved = state.Cluster?.VolumeSchedules.Any(each => each.Volume == group.Volumes[0].Name) == true;
        var wayOut = isSaved && group.Standby is not { Status: NodeStatus.NodeReady }
            ? $"run {RestoreAdvice.For(state, group.Volumes[0], group.Copies.First())}"
            : group.Standby is null ? "restore a backup with orc volume restore --node"
            : $"run orc volume failover {group.Volumes[0].Name}";
        return $"wait for {group.OwnerName}, or {wayOut}";
    }

    private static Finding Unsent(ClusterState state, string nodeId, string volume, string snapshot) => new()
    {
        Machine = state.Nodes.GetValueOrDefault(nodeId)?.Hostname ?? nodeId, Subject = "standby", Part = "unsent",
        About = volume, Stack = state.Volumes.GetValueOrDefault(volume)?.Stack ?? "",
        Problem = $"a failover has lost the last writes to volume {volume}, and the snapshot {snapshot} has them",
        Remedy = $"orc volume restore {volume} --at {snapshot} --to NAME makes a copy, and "
            + $"orc volume history {volume} --rm {snapshot} deletes it",
    };

    private static string? ProblemOf(StandbyGroup group, StandbyFacts facts)
    {
        if (group.Owner is not { Status: NodeStatus.NodeReady } owner)
            return $"{group.OwnerName} is down, and " + (StandbyPlan.FailoverObstacle(group, facts) is { } obstacle
                ? $"there is no automatic failover, because {obstacle}" : "the failover waits for the lease");
        if ((StandbyRules.Obstacle(owner) ?? Reported(group, facts, owner) ?? group.Doubt?.ToString()) is { } own)
            return own;
        if (group.Standby is not { } standby)
            return "no other node can be its standby" + string.Concat(group.State.Nodes.Values
                .Where(node => node.Id != owner.Id).Select(node => StandbyPlaces.Obstacle(group, facts, node))
                .OfType<string>().Take(3).Select(reason => $"; {reason}"));
        return StandbyPlaces.Obstacle(group, facts, standby) ?? Reported(group, facts, standby)
            ?? StandbyPlaces.Tie(group) ?? StandbyPlan.Unfenced(group) ?? Lagging(group, facts, standby)
            ?? (group.MustLeave ? StandbyPlan.HandoverObstacle(group, facts) : null);
    }

    private static string? Reported(StandbyGroup group, StandbyFacts facts, Node node) =>
        facts.ProblemOn(node.Id, group) is { } problem ? $"{node.Hostname}: {problem}" : null;

    private static string? Lagging(StandbyGroup group, StandbyFacts facts, Node standby)
    {
        if (facts.CopyOn(standby.Id, group) is not { } copy)
            return $"{standby.Hostname} has no complete copy yet";
        var (policy, lagMs) = (group.Policy!, facts.LagMs(copy));
        var behind = $"the copy on {standby.Hostname} is {Amount.Time(lagMs)} old";
        return policy.MaxLossMs > 0 && lagMs + group.Specs.Max(StableIdentity.LeaseMs) > policy.MaxLossMs
            ? $"{behind}, which is too old for an automatic failover"
            : lagMs > policy.EveryMs + LagMsMax ? behind : null;
    }
}

using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Reports the volumes whose services wait until a user has chosen a copy.</summary>
public static class DataFindings
{
    public static IEnumerable<Finding> Of(ClusterState state) =>
        from volume in state.Volumes.Values
        let doubt = volume.Copies.Select(copy => FindDoubt(state, volume, copy)).FirstOrDefault(d => d is not null)
        where doubt is not null
        select new Finding
        {
            Subject = "volume", Part = "doubt", About = volume.Name, Stack = volume.Stack, Problem = doubt.Problem,
            Remedy = doubt.Remedy,
        };

    // A user cannot confirm the files of a node that is down, so this method reports no such doubt. The service that
    // waits for these files has its own finding, which names their backup.
    private static DataObstacle? FindDoubt(ClusterState state, Volume volume, VolumeCopy copy) =>
        DataRules.WhyNotStart(state, volume, copy) is { NeedsDecision: true } doubt
        && (doubt.Kind != DataObstacleKind.Unconfirmed
            || state.Nodes.GetValueOrDefault(copy.NodeId)?.Status == NodeStatus.NodeReady) ? doubt : null;
}

using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>Finds the data that lies where a user should know of it. These findings raise no alerts.</summary>
public static class DataReminders
{
    public static IEnumerable<Finding> Of(ClusterState state) =>
        MemberChecks.FindSharedNodes(state).Concat(ReplicaChecks.FindSplit(state));
}

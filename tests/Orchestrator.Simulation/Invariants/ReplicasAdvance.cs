using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>States only advance, ended replicas stay ended, and replicas that must stop are not wanted again. A replica
/// is placed once and keeps its spec. Only a replica that returns with its lost node goes back to an earlier
/// state.</summary>
internal sealed class ReplicasAdvance(SimulatedCluster cluster) : Invariant(cluster)
{
    public override void Applied(ClusterState before, LogEntry entry)
    {
        foreach (var after in ChangedReplicas.Replicas(entry.Change, entry.State))
            if (before.Replicas.TryGetValue(after.Id, out var known) && known != after)
                Check(HasReturned(known, after) ? new(known) { Observed = known.LostAs, Desired = default }
                    : known, after);
    }

    private static bool HasReturned(Replica before, Replica after) =>
        before.LostAs is not null && after.IsLive() && !before.Spec.IsFenced();

    private void Check(Replica before, Replica after)
    {
        if (after.State() < before.State())
            throw Violation($"replica {after.Id} went back from {before.State()} to {after.State()}");
        var isRenewed = before.Observed.Health == Health.Unhealthy
            && after.Observed.Restarts > before.Observed.Restarts;
        if (after.State() == before.State() && after.Observed.Health < before.Observed.Health && !isRenewed)
            throw Violation($"replica {after.Id} is {after.State()} and its health went back from {before.Observed.Health} to {after.Observed.Health}");
        if (after.State() == before.State() && after.Observed.Health == before.Observed.Health && after.Observed.ReadinessMs < before.Observed.ReadinessMs)
            throw Violation($"replica {after.Id} is {(after.Observed.NotReady ? "not " : "")}ready by a report older than the last");
        if (!before.IsLive() && !before.Observed.Equals(after.Observed))
            throw Violation($"replica {after.Id} had ended as {before.State()} and changed to {after.State()}");
        if (after.Desired < before.Desired)
            throw Violation($"replica {after.Id} was to be shut and is wanted again");
        if (before.NodeId.Length > 0 && before.NodeId != after.NodeId)
            throw Violation($"replica {after.Id} moved from {before.NodeId} to {after.NodeId}");
        if (before.Slot != after.Slot || before.ServiceId != after.ServiceId
            || before.SpecRevision != after.SpecRevision
            || !(before.Spec.Equals(after.Spec) || (Cluster.ChangesStacks && HasOnlyOtherLimits(before, after))))
            throw Violation($"replica {after.Id} became another one");
    }

    // A running replica can take other egress lists. Its level can change only before it has a node.
    private static bool HasOnlyOtherLimits(Replica before, Replica after)
    {
        var spec = before.Spec.Clone();
        (spec.Egress, spec.DemandedEgress) = (after.Spec.Egress, after.Spec.DemandedEgress);
        if (!before.IsPlaced())
            (spec.Container.Isolation, spec.Raised) = (after.Spec.Container.Isolation, after.Spec.Raised);
        return spec.Equals(after.Spec);
    }
}

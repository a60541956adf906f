using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class SchedulerIgnoresMemory : Rules
{
    public override ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed) =>
        base.Reconcile(state.WithNodes(node => node.Description.MemoryBytes = long.MaxValue / 4), nowMs, seed);
}

internal sealed class VolumesForgotten : Rules
{
    public override (ClusterState State, ChangeResult Result) Apply(ClusterState state, Change change, ulong revision, ulong term, string server)
    {
        var (after, result) = base.Apply(state, change, revision, term, server);
        var snapshot = after.ToSnapshot();
        snapshot.Volumes.Clear();
        return (after.Volumes.IsEmpty ? after : ClusterState.FromSnapshot(snapshot), result);
    }
}

internal sealed class SchedulerIgnoresDrain : Rules
{
    public override ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed) =>
        base.Reconcile(state.WithNodes(node => node.Availability = Availability.Active), nowMs, seed);
}

internal sealed class BudgetsIgnored : Rules
{
    public override ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed) => base.Reconcile(state.WithServices(spec => spec.MinAvailable = 0), nowMs, seed);
}

internal sealed class NearPrioritiesPreempted : Rules
{
    public override ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed) =>
        base.Reconcile(state.WithServices(spec => spec.Priority += spec.Preempts ? 10 : 0), nowMs, seed);
}

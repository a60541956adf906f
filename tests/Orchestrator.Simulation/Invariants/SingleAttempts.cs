using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Invariants;

/// <summary>The only attempt of a job or a run never starts twice.</summary>
internal sealed class SingleAttempts(SimulatedCluster cluster) : Invariant(cluster)
{
    private readonly HashSet<string> _started = [];

    public override void Started(SimulatedMachine machine, Assignment assignment)
    {
        var state = Cluster.Log.Newest;
        if (assignment.Spec is not { Job: not null, Restart.Condition: RestartCondition.None }
            || state.Replicas.GetValueOrDefault(assignment.ReplicaId) is not { } replica)
            return;
        if (EarlierAttempt(state, replica) is { } earlier)
            throw Violation($"{replica.ServiceId}.{replica.Slot} starts as {replica.Id}, and has as {earlier.Id}");
        _started.Add(replica.Id);
    }

    private Replica? EarlierAttempt(ClusterState state, Replica replica) =>
        state.ReplicasOf(replica.ServiceId).Slot(replica.Slot).All.FirstOrDefault(other =>
            other.Id != replica.Id && other.SpecRevision == replica.SpecRevision && _started.Contains(other.Id));
}

using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A lack of memory never moves a replica to a node that was relieved before, so no such moves go on for
/// ever. Each moves one replica.</summary>
internal sealed class FiniteReliefs(SimulatedCluster cluster) : Invariant(cluster)
{
    private readonly HashSet<string> _relieved = [];

    public override void Applied(ClusterState before, LogEntry entry)
    {
        var operations = entry.Result.Refusal is null ? entry.Change.Operations : [];
        foreach (var (index, operation) in operations.Index())
            if (operation.NoteSizes is { RelievedNodeId.Length: > 0 } note)
            {
                var successor = operations.Take(index).Last(each => each.CreateReplica is not null).CreateReplica;
                if (_relieved.Contains(successor.NodeId))
                    throw Violation($"{successor.ServiceId} is moved to {successor.NodeId}, which was relieved before");
                if (!_relieved.Add(note.RelievedNodeId) && IsMoving(before, note.RelievedNodeId))
                    throw Violation($"{note.RelievedNodeId} gives away two replicas at once");
            }
    }

    private static bool IsMoving(ClusterState state, string nodeId) =>
        state.ReplicasOn(nodeId).All.Values.Any(replica => replica.IsLive() && replica.Rebalancing);
}

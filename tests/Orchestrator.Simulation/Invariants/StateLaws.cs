using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>No change breaks a consistency rule of the state. Real servers only log and count such
/// violations.</summary>
internal sealed class StateLaws(SimulatedCluster cluster) : Invariant(cluster)
{
    public override void Applied(ClusterState before, LogEntry entry)
    {
        if (entry.State.BrokenLaws is [var broken, ..])
            throw Violation($"revision {entry.Revision} breaks the law \"{broken.Law}\": {broken.Details}");
    }
}

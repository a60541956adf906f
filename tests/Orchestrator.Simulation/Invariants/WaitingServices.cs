using Orchestrator.Simulation.Commands;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A service that waits for its data names a command. It serves again after the user has run that.</summary>
internal sealed class WaitingServices(SimulatedCluster cluster) : Invariant(cluster)
{
    public override IEnumerable<string> Unsettled() =>
        from service in Advice.Waiting(Cluster.Log.Newest)
        select $"{service.Id} still waits: {Advice.MessageOf(Cluster.Log.Newest, service)}";
}

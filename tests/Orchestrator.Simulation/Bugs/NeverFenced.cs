using Orchestrator.Agent.Replicas;

namespace Orchestrator.Simulation.Bugs;

/// <summary>The agent does not stop its replicas when it reaches no server, so their keeper must kill them.</summary>
internal sealed class NeverFenced : Rules
{
    public override Task FenceAsync(ReplicaTable replicas, NodeLease lease, TimeProvider time) => Task.CompletedTask;
}

using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

/// <summary>A node that was relieved looks like a large empty one, and all others look full.</summary>
internal sealed class ReliefForgotten : Rules
{
    public override ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed) => base.Reconcile(
        state.Nodes.Values.Any(node => node.Room?.RelievedMs > 0) ? state.WithNodes(Forget) : state, nowMs, seed);

    private static void Forget(Node node)
    {
        if (node.Room?.RelievedMs > 0)
            (node.Room, node.Description.MemoryBytes) = (null, 64L << 30);
        else
            node.Room = new NodeRoom { LacksMemory = true };
    }
}

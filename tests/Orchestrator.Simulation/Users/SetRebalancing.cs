using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Users;

/// <summary>Turns rebalancing on or off, which moves running replicas to nodes that have joined or returned.</summary>
internal sealed class SetRebalancing(bool on) : UserAction
{
    public static UserAction? Choose(SimulatedCluster cluster, ClusterState seen) => new SetRebalancing(cluster.Dice.Chance(75));

    public override string Text => $"rebalancing {(on ? "on" : "off")}";

    public override string Subject => "rebalancing";

    public override Operation? ToOperation(ClusterState state) => new Operation
    {
        PutCluster = new Cluster
        {
            Id = "sim", Rebalance = on, RebalanceAfterMs = 3000, Silence = state.Cluster?.Silence,
        },
    };

    public override bool IsDone(ClusterState state) => state.Cluster?.Rebalance == on;
}

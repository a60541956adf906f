using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Users;

internal sealed class DrainNode(string nodeId, Availability availability, int? deadlineMs) : UserAction
{
    public bool MovesVolumes { get; init; }

    public static UserAction? Choose(SimulatedCluster cluster, ClusterState seen) =>
        cluster.Dice.Of(seen.Nodes.Values, _ => true) is { } node
            ? node.Availability == Availability.Active
                ? new DrainNode(node.Id, Availability.Drain, cluster.Dice.Chance(30) ? cluster.Dice.Of(0, 5000, 20_000) : null)
                {
                    MovesVolumes = seen.Revision % 4 != 0,
                }
                : new DrainNode(node.Id, Availability.Active, deadlineMs: null)
            : null;

    public override string Text => $"{(availability == Availability.Drain ? "drain" : "activate")} {nodeId}"
        + (deadlineMs is { } limit ? $" within {limit} ms" : "") + (MovesVolumes ? " with its data" : "");

    public override string Subject => $"availability of {nodeId}";

    public override Operation? ToOperation(ClusterState state)
    {
        var update = new UpdateNode { NodeId = nodeId, Availability = availability, MovesVolumes = MovesVolumes };
        if (deadlineMs is { } limit)
            update.DrainDeadlineMs = limit;
        return state.Nodes.ContainsKey(nodeId) ? new() { UpdateNode = update } : null;
    }

    public override bool IsDone(ClusterState state) => state.Nodes.GetValueOrDefault(nodeId) is null || state.Nodes[nodeId].Availability == availability;
}

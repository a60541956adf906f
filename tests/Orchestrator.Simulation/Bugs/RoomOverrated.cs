using Orchestrator.Model.Planning;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class RoomOverrated : Rules
{
    public override Forecaster Forecaster(ClusterState state, ForecastFacts facts)
    {
        var snapshot = state.ToSnapshot().Clone();
        foreach (var node in snapshot.Nodes)
            node.Description.MemoryBytes += 512L << 20;
        return base.Forecaster(ClusterState.FromSnapshot(snapshot), facts);
    }
}

using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Leading;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Servers;

/// <summary>After a restore, the leader decides nothing until the nodes have had time to tell what they have.</summary>
internal sealed class SimulatedReturnWait(SimulatedCluster cluster, SimulatedServer server)
{
    private readonly IReadOnlyList<string> _expected = ReturnWait.Expected(server.State);
    private long? _firstMs;

    public bool IsOver()
    {
        var state = server.State;
        if (!_expected.Any(id => state.Nodes.ContainsKey(id) && Returns.IsDue(state, id)))
            return true;
        if (state.Nodes.Keys.Any(id => !Returns.IsDue(state, id)))
            _firstMs ??= cluster.Time.NowMs;
        return cluster.Time.NowMs - _firstMs >= ReturnWait.Longest.TotalMilliseconds;
    }
}

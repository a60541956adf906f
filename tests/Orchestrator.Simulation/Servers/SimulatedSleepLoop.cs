using Orchestrator.Model.Sleeping;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Servers;

/// <summary>Lets idle services sleep, and wakes wanted ones.</summary>
internal sealed class SimulatedSleepLoop(SimulatedCluster cluster, SimulatedServer server, LeaderWork work)
{
    private const long LookMs = 50;

    public void Look()
    {
        var reports = server.State.Nodes.Keys.Select(work.Session).OfType<LeaderSession>()
            .ToDictionary(session => session.NodeId, session => session.Sleep);
        var facts = SleepFacts.None with { Reports = reports };
        if (cluster.Rules.Sleep(server.State, facts, server.WallMs) is [_, ..] operations)
            work.Propose(operations, _ => work.After(LookMs / 10, Look));
        else
            work.After(LookMs, Look);
    }
}

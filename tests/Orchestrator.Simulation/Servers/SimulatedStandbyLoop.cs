using Orchestrator.Model.Standbys;
using Orchestrator.Model.Volumes;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Servers;

/// <summary>Chooses and promotes standbys, and sends the nodes their orders.</summary>
internal sealed class SimulatedStandbyLoop(SimulatedCluster cluster, SimulatedServer server, LeaderWork work)
{
    private const long LookMs = 200;

    public void Look()
    {
        var (facts, groups) = (cluster.Rules.Seen(work.Standbys()), StandbyGroups.Of(server.State));
        var orders = new NodeOrders(server.State, groups, facts);
        foreach (var nodeId in orders.NodeIds)
            work.Session(nodeId)?.Order(orders.For(nodeId));
        foreach (var session in facts.Reports.Keys.Where(_ => cluster.KeepsData).Select(id => work.Session(id)!))
            session.Order(NodeDataOrders.For(server.State, session.NodeId, session.Machine));
        if (new StandbyPlan(groups, facts).Next(server.State) is [var operation, ..])
            work.Propose([operation], _ => work.After(LookMs / 10, Look));
        else
            work.After(LookMs, Look);
    }
}

using Orchestrator.Model;
using Orchestrator.Model.Placement;
using Orchestrator.Simulation.Faults;

namespace Orchestrator.Simulation.Servers;

/// <summary>Measures the replicas of the connected nodes, and stores their sizes.</summary>
internal sealed class SimulatedSizeLoop(SimulatedServer server, LeaderWork work)
{
    private const long LookMs = 5000;

    private SizeWatch _watch = SizeWatch.None;

    public void Look()
    {
        var counters = server.State.Nodes.Keys.Where(id => work.Session(id) is not null)
            .ToDictionary(id => id, Measure);
        (_watch, var note) = _watch.Look(server.State, counters, server.WallMs);
        if (note is null)
            work.After(LookMs, Look);
        else
            work.Propose([note], _ => work.After(LookMs, Look));
    }

    private NodeCounters Measure(string nodeId) => new NodeCounters
    {
        HeldBytes =
        {
            server.State.ReplicasOn(nodeId).All.Values.Where(replica => replica.State() == ReplicaState.Running)
                .ToDictionary(replica => replica.Id, replica => SizeStory.BytesOf(replica, server.WallMs)),
        },
    };
}

using Orchestrator.Model.Placement;
using Orchestrator.Simulation.Commands;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Servers;

/// <summary>Moves the volumes that must follow their services, one group at a time.</summary>
internal sealed class SimulatedFollower(SimulatedCluster cluster, SimulatedServer server, LeaderWork work)
{
    private const long LookMs = 500;

    private int _attempts;

    public void Look()
    {
        var all = VolumeDepartures.Of(server.State);
        var ready = all.Where(departure => VolumeDepartures.MayBegin(server.State, departure, all)).ToList();
        if (ready.Count == 0)
            work.After(LookMs, Look);
        else
            new CommandCall(cluster, server, work, new FollowCommand(ready[_attempts++ % ready.Count]))
            {
                AtEnd = () => work.After(LookMs, Look),
            }.Begin();
    }
}

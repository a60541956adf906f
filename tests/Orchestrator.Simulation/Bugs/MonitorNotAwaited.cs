using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class MonitorNotAwaited : Rules
{
    public override WatchStackResponse Watched(ClusterState state, string stack)
    {
        var seen = base.Watched(state, stack).Clone();
        foreach (var rollout in seen.Services.Select(status => status.Service.Rollout))
            if (rollout.State == RolloutState.RolloutRunning)
                rollout.State = RolloutState.RolloutComplete;
        return seen;
    }
}

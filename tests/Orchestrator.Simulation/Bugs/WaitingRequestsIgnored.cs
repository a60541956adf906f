using Orchestrator.Model;
using Orchestrator.Model.Sleeping;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

/// <summary>The leader wakes no service.</summary>
internal sealed class WaitingRequestsIgnored : Rules
{
    public override IReadOnlyList<Operation> Sleep(ClusterState state, SleepFacts facts, long nowMs) =>
        [.. base.Sleep(state, facts, nowMs).Where(operation => operation.SetSleep.Phase != SleepPhase.Waking)];
}

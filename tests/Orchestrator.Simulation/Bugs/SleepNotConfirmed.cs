using Orchestrator.Model;
using Orchestrator.Model.Sleeping;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

/// <summary>The leader stops a drowsy service before the nodes have confirmed that nothing is open.</summary>
internal sealed class SleepNotConfirmed : Rules
{
    public override IReadOnlyList<Operation> Sleep(ClusterState state, SleepFacts facts, long nowMs)
    {
        if (state.Services.Values.FirstOrDefault(service => service.Sleep?.Phase == SleepPhase.Drowsy) is not { } early)
            return base.Sleep(state, facts, nowMs);
        var set = new SetSleep { ServiceId = early.Id, Phase = SleepPhase.Asleep, Revision = early.Sleep.Revision };
        return [new Operation { SetSleep = set }];
    }
}

using Orchestrator.Control.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

/// <summary>The leader promotes a standby as soon as the owner is silent.</summary>
internal sealed class LeaseNotAwaited : Rules
{
    private static readonly Silence s_long = new(WasHeard: true, 100_000);

    public override StandbyFacts Seen(StandbyFacts facts) => facts with { SilenceOf = _ => s_long };

    public override IReadOnlyList<Operation> GiveUp(
        GivingUp givingUp, ClusterState state, Func<string, Silence> silenceOf) => givingUp.Next(state, _ => s_long);
}

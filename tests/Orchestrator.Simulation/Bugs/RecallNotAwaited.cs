using Orchestrator.Control.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

/// <summary>The leader gives up the replicas of a silent owner although its standby may extend the lease.</summary>
internal sealed class RecallNotAwaited : Rules
{
    public override IReadOnlyList<Operation> GiveUp(
        GivingUp givingUp, ClusterState state, Func<string, Silence> silenceOf) =>
        givingUp.Next(state.WithCopies(copy => copy.Standby?.Extenders.Clear()), silenceOf);
}

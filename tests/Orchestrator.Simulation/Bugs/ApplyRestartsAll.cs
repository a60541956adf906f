using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

/// <summary>An apply also replaces the replicas of the services that it leaves as they are.</summary>
internal sealed class ApplyRestartsAll : Rules
{
    public override (ClusterState State, ChangeResult Result) Apply(
        ClusterState state, Change change, ulong revision, ulong term, string server)
    {
        var more = change.Clone();
        foreach (var stack in change.Operations.Select(operation => operation.PutStack?.Spec).OfType<StackSpec>())
            more.Operations.Add(stack.Services.Select(service => new Operation
            {
                SteerRollout = new SteerRollout
                {
                    ServiceId = ServiceIds.Of(stack.Name, service.Name), Verb = RolloutVerb.RolloutRestart,
                },
            }));
        return base.Apply(state, more, revision, term, server);
    }
}

using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class RestIsOutage : Rules
{
    public override IEnumerable<Finding> Findings(ClusterState state, long nowMs) =>
        from service in state.Services.Values
        where service.Spec.Job is null && !state.ReplicasOf(service.Id).All.Any(replica => replica.IsServing())
        select new Finding { About = service.Id, Outage = true, Problem = "no replica serves" };
}

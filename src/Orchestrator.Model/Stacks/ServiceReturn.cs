using Orchestrator.Model.Routes;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>The way by which the cluster takes back the version of one service.</summary>
/// <param name="Target">The last good version.</param>
internal sealed record ServiceReturn(ClusterState State, Service Service, ServiceVersion Target)
{
    /// <summary>Tells users which guards of routes do not go back.</summary>
    public IEnumerable<string> Notes =>
        RouteGuards.DescribeKept(Target.Spec, ReturnedSpecs.Of(Service.Spec, Target.Spec, State.FormatLevel));

    public SetRollout ToOperation(string reason) => new SetRollout
    {
        ServiceId = Service.Id, SpecRevision = Service.SpecRevision, Message = reason, RollsBack = true,
        SkippedJobs = { DataGuards.FindSkippedJobs(State, Service) },
    };
}

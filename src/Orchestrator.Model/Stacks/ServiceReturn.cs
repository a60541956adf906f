using Orchestrator.Model.Checks;
using Orchestrator.Model.Policies;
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

    /// <summary>Returns the reason why the cluster must not go this way by itself, or null.</summary>
    public string? FindObstacle() =>
        Rollouts.Obstacle(Service, Target, State.Networks.GetValueOrDefault, State.Services.Values)
        ?? Rollouts.FindWeakness(State.Accounts, Service, Target) ?? FindMissingPermit()
        ?? MountChecks.FindObstacle(State, Service, Target.Spec) ?? FindDowngrade();

    public SetRollout ToOperation(string reason) => new SetRollout
    {
        ServiceId = Service.Id, SpecRevision = Service.SpecRevision, Message = reason, RollsBack = true,
        SkippedJobs = { DataGuards.FindSkippedJobs(State, Service) },
    };

    private string? FindMissingPermit() =>
        Service.Rollout is { Confined: true } && StackNeeds.FindUnpermitted(State, Service, Target.Spec) is { } need
            ? $"in version {Target.Version}, {need.Explain(Service.Stack)}" : null;

    private string? FindDowngrade() => !DataGuards.WouldDowngrade(State, Service, Target.Spec) ? null
        : $"version {Service.Version} has served on its data; `orc rollback {Service.Id}` lets you decide";
}

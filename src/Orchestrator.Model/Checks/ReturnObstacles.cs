using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;
using Orchestrator.Model.Stacks;

namespace Orchestrator.Model.Checks;

/// <summary>Finds the reasons why the cluster must not roll a service back by itself.</summary>
internal static class ReturnObstacles
{
    public static string? Find(ServiceReturn way) =>
        Rollouts.Obstacle(way.Service, way.Target, way.State.Networks.GetValueOrDefault, way.State.Services.Values)
        ?? Rollouts.FindWeakness(way.State.Accounts, way.Service, way.Target) ?? FindMissingPermit(way)
        ?? MountChecks.FindObstacle(way.State, way.Service, way.Target.Spec) ?? FindDowngrade(way);

    private static string? FindMissingPermit(ServiceReturn way) => way.Service.Rollout is { Confined: true }
        && StackNeeds.FindUnpermitted(way.State, way.Service, way.Target.Spec) is { } need
            ? $"in version {way.Target.Version}, {need.Explain(way.Service.Stack)}" : null;

    private static string? FindDowngrade(ServiceReturn way) =>
        !DataGuards.WouldDowngrade(way.State, way.Service, way.Target.Spec) ? null
            : $"version {way.Service.Version} has served on its data; `orc rollback {way.Service.Id}` lets you decide";
}

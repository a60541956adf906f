using Orchestrator.Model.Images;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>Finds the reasons why the cluster must not roll a service back by itself.</summary>
public static class ReturnObstacles
{
    /// <summary>Stands between the failure and the obstacle in the message of a rollout.</summary>
    internal const string Heading = "; not rolled back: ";

    /// <summary>Returns the failure of a service that has paused only because of <see cref="NeedsSurvey"/>.</summary>
    public static string? FindHeldFailure(ClusterState state, Service service) =>
        service.IsPausedByFailure() && service.Spec.Update?.FailureAction == FailureAction.Rollback
        && WayBack.Plan(state, service) is { } way && NeedsSurvey(way)
            ? service.Rollout.Message.Split(Heading)[0] : null;

    internal static string? Find(ServiceReturn way) => FindCertain(way) ?? FindInMounts(way);

    /// <summary>Returns whether the only obstacle is a mount that may have no data, such as the directory of a release.
    /// Only its node can tell.</summary>
    internal static bool NeedsSurvey(ServiceReturn way) => FindCertain(way) is null && FindInMounts(way) is not null;

    private static string? FindInMounts(ServiceReturn way) =>
        MountChecks.FindObstacle(way.State, way.Service, way.Target.Spec);

    private static string? FindCertain(ServiceReturn way) =>
        Rollouts.Obstacle(way.Service, way.Target, way.State.Networks.GetValueOrDefault, way.State.Services.Values)
        ?? Rollouts.FindWeakness(way.State.Accounts, way.Service, way.Target) ?? FindMissingPermit(way)
        ?? FindDowngrade(way) ?? FindImport(way.State, way.Service);

    private static string? FindMissingPermit(ServiceReturn way) => way.Service.Rollout is { Confined: true }
        && StackNeeds.FindUnpermitted(way.State, way.Service, way.Target.Spec) is { } need
            ? $"in version {way.Target.Version}, {need.Explain(way.Service.Stack)}" : null;

    private static string? FindDowngrade(ServiceReturn way) =>
        !DataGuards.WouldDowngrade(way.State, way.Service, way.Target.Spec) ? null
            : $"version {way.Service.Version} has served on its data; `orc rollback {way.Service.Id}` lets you decide";

    // The default rollback must not stop a replica that may be converting its data, because that can damage the data.
    private static string? FindImport(ClusterState state, Service service) =>
        service.Spec.Update.IsDefault(DefaultKeys.FailureKey) && !UpdateRecords.IsUpdating(service)
        && state.ReplicasOf(service.Id).All.Any(replica => replica.SpecRevision == service.SpecRevision
            && replica.Desired == DesiredState.DesiredRunning && replica.MayBeImporting())
            ? $"version {service.Version} may be converting its data; `orc rollback {service.Id}` lets you decide"
            : null;
}

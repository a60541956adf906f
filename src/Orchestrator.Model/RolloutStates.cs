namespace Orchestrator.Model;

/// <summary>Extension methods for common questions about the rollout of a service.</summary>
public static class RolloutStates
{
    /// <summary>Returns whether the rollout of the service is still in progress. Then some replicas do not run the
    /// current spec yet, or have not run it long enough to count as stable.</summary>
    public static bool IsUnderWay(this Service service) => service.Rollout is { State: not RolloutState.RolloutComplete };

    /// <summary>Returns whether the cluster still judges the current version. It does not judge a first version
    /// without <c>monitor</c>, whose replicas may fail until the services that they need are there.</summary>
    public static bool IsOnTrial(this Service service) =>
        service.IsUnderWay() && (service.History.Count > 0 || service.Spec.Update?.MonitorMs > 0);

    public static bool IsPausedByFailure(this Service service) =>
        service.Rollout is { State: RolloutState.RolloutPaused, Held: false };

    public static RolloutPolicy PolicyOfRollout(this Service service) =>
        (service.IsRollback() ? service.Spec.Rollback : service.Spec.Update) ?? new RolloutPolicy();

    /// <summary>Returns how many of the slots may be replaced at once.</summary>
    public static int CountAtOnce(this RolloutPolicy? policy, int slots) => policy switch
    {
        { HasParallelism: false, ParallelismPercent: > 0 } =>
            Math.Max(1, (int)Math.Ceiling(slots * policy.ParallelismPercent / 100m)),
        { HasParallelism: true } => policy.Parallelism == 0 ? int.MaxValue : policy.Parallelism,
        _ => 1,
    };

    /// <summary>Returns whether the current version gets no traffic yet, because it runs beside an earlier one
    /// (blue-green).</summary>
    public static bool HasNoTraffic(this Service service) => service.HasNoTraffic(service.SpecRevision);

    /// <summary>Returns whether replicas of this spec revision get no traffic. During a blue-green rollout, a new
    /// version does not have it yet, and an earlier one may have lost it.</summary>
    public static bool HasNoTraffic(this Service service, ulong specRevision) =>
        service.Rollout?.WithoutTraffic.Contains(specRevision) == true;

    /// <summary>Returns the version that gets the traffic while the current one has none.</summary>
    public static ServiceVersion? VersionWithTraffic(this Service service) =>
        service.History.LastOrDefault(v => !service.HasNoTraffic(v.SpecRevision));

    /// <summary>Returns whether the service returned to this version, because another one failed or a user asked for
    /// it.</summary>
    public static bool IsRollback(this Service service) => service.Rollout is { RolledBack: > 0 };

    /// <summary>Returns the reason to refuse a command for another version than the present one, or null.</summary>
    /// <param name="expected">The spec revision that the user has read, or 0 for any.</param>
    public static string? FindOtherVersion(this Service service, ulong expected) =>
        expected == 0 || expected == service.SpecRevision ? null
            : $"service {service.Id} has changed to version {service.Version} meanwhile; look at that version first";

    /// <summary>Returns the spec of the replica's version. Unlike the replica's own, it has all later edits.</summary>
    public static ServiceSpec SpecOf(this Service service, Replica replica) =>
        replica.SpecRevision == service.SpecRevision ? service.Spec
            : service.VersionOf(replica)?.Spec ?? replica.Spec;

    /// <summary>Returns null if the replica has the current version, or one that the service no longer keeps.</summary>
    public static ServiceVersion? VersionOf(this Service service, Replica replica) =>
        service.History.LastOrDefault(version => version.SpecRevision == replica.SpecRevision);
}

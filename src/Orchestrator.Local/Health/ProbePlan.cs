using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.Local.Health;

/// <summary>The purpose of a probe.</summary>
public enum ProbeKind
{
    /// <summary>Checks whether the container has started. The other probes wait for that.</summary>
    Startup,

    /// <summary>Checks whether the container should get traffic.</summary>
    Readiness,

    /// <summary>Checks whether the container must be replaced.</summary>
    Liveness,
}

/// <summary>The probes of a replica's container. If the service has an ordinary health check instead of probes, it is
/// used as both startup and liveness probe.</summary>
public sealed record ProbePlan(HealthCheck? Startup, HealthCheck? Readiness, HealthCheck? Liveness)
{
    // The number of failed startup probes after which a container is replaced. With the default interval, a container
    // has five minutes to start. This is enough for the recovery of a database, but shorter than the time limit of a
    // rollout.
    private const int StartupFailures = 60;
    private const int Failures = 3;
    private const long IntervalMs = 5000;

    private static readonly TimeSpan s_returnInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The health before the first probe. The container counts as starting if a startup or readiness probe must succeed
    /// first.
    /// </summary>
    public Model.Health First => (Startup ?? Readiness) is null ? Model.Health.None : Model.Health.Starting;

    /// <summary>Returns null if there are no probes.</summary>
    public static ProbePlan? Of(ContainerSpec spec, ExecutionParameters? image)
    {
        if (spec.Probes is not { } probes)
            return HealthCheck.Of(spec.Healthcheck, image) is { } check ? new(check, null, check) : null;
        var plan = new ProbePlan(
            probes.Startup is { } startup ? HealthCheck.Of(startup, IntervalMs, StartupFailures) : null,
            probes.Readiness is { } readiness ? Returning(HealthCheck.Of(readiness, IntervalMs, Failures)) : null,
            probes.Liveness is { } liveness ? HealthCheck.Of(liveness, 2 * IntervalMs, Failures) : null);
        return plan is { Startup: null, Readiness: null, Liveness: null } ? null : plan;
    }

    /// <summary>Returns the health of the container when its liveness probe begins. A startup probe has succeeded by
    /// then, so a container with such a probe is healthy.</summary>
    public Model.Health FirstLiveness(Model.Health known) => Startup is not null || known == Model.Health.Healthy ? Model.Health.Healthy : Model.Health.Starting;

    /// <summary>
    /// Returns the new observed state of the replica after the result of a probe has changed. After a restart, the
    /// agent does not know the last result of the readiness probe, so the first one also counts as a change.
    /// <paramref name="nowMs"/> is the time of this machine's clock.
    /// </summary>
    public Observed After(Observed known, ProbeKind kind, Model.Health verdict, string output, long nowMs)
    {
        var next = known.Clone();
        var isGood = verdict == Model.Health.Healthy;
        if (kind == ProbeKind.Readiness)
            (next.NotReady, next.ReadinessMs, next.Message) = (!isGood, Math.Max(known.ReadinessMs + 1, nowMs), output);
        else if (!isGood)
            (next.Health, next.Message) = (verdict, output);
        // A replica becomes healthy only when its container is ready for the first time. Until then it is reported as
        // starting.
        if (isGood && known.Health < Model.Health.Healthy && (kind == ProbeKind.Readiness || Readiness is null))
            (next.Health, next.Message) = (verdict, output);
        return next;
    }

    // Makes the agent probe a container that is not ready at least once a second, so that it soon gets traffic again.
    private static HealthCheck Returning(HealthCheck check) =>
        check with { ReturnInterval = check.Interval < s_returnInterval ? check.Interval : s_returnInterval };
}

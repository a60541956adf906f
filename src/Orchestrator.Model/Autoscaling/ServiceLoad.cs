using Orchestrator.Model.State;

namespace Orchestrator.Model.Autoscaling;

/// <summary>The average load of a service's replicas, in percent. 100 percent is the reservation of a replica. Without
/// a reservation it is the limit, and without a limit one core.</summary>
/// <param name="Cpu">The CPU load, or null if nothing was measured.</param>
/// <param name="Memory">The memory load, or null if nothing was measured, or if there is no reservation and no
/// limit.</param>
/// <param name="Measured">The number of replicas that were measured. Only replicas that serve, and have run for the
/// warm-up time, are measured.</param>
public sealed record ServiceLoad(double? Cpu, double? Memory, int Measured)
{
    /// <summary>The HTTP requests per second that each replica gets from the routes of all nodes, or null if nothing
    /// was measured.</summary>
    public double? Requests { get; init; }

    /// <summary>A program needs more CPU while it starts, so new replicas are not measured for this time.</summary>
    public const long WarmupMs = 30_000;

    /// <summary>Measurements older than this are ignored, because the node has not reported since.</summary>
    public const long AgeMsMax = 35_000;

    private const long OneCore = 1_000_000_000;

    /// <param name="state">The state of the cluster.</param>
    /// <param name="service">A service of this state.</param>
    /// <param name="useOf">Returns the last measurement of the replica with this id, or null if there is none.</param>
    /// <param name="nowMs">The leader's clock.</param>
    public static ServiceLoad Of(ClusterState state, Service service, Func<string, ReplicaUse?> useOf, long nowMs)
    {
        var warmupMs = service.Spec.Autoscale is { HasWarmupMs: true } scale ? scale.WarmupMs : WarmupMs;
        var uses = state.ReplicasOf(service.Id).All
            .Where(r => r.Slot <= service.Spec.Replicas && r.Desired == DesiredState.DesiredRunning && r.IsServing()
                && !service.HasNoTraffic(r.SpecRevision))
            .Select(r => (r.RunningMs, Use: useOf(r.Id)))
            .Where(r => r.Use is { } use && use.AtMs >= r.RunningMs + warmupMs && nowMs - use.AtMs <= AgeMsMax)
            .Select(r => r.Use!.Value).ToList();
        if (uses.Count == 0)
            return new(null, null, 0);
        var memory = Base(service.Spec.Reservations?.MemoryBytes, service.Spec.Limits?.MemoryBytes);
        return new(
            uses.Average(u => 100.0 * u.NanoCpus / (Base(service.Spec.Reservations?.NanoCpus, service.Spec.Limits?.NanoCpus) ?? OneCore)),
            memory is null ? null : uses.Average(u => 100.0 * u.MemoryBytes / memory.Value),
            uses.Count);
    }

    private static long? Base(long? reservation, long? limit) => reservation > 0 ? reservation : limit > 0 ? limit : null;
}

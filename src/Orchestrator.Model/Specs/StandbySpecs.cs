namespace Orchestrator.Model.Specs;

/// <summary>Reads <c>x-orc-standby</c> in specs.</summary>
public static class StandbySpecs
{
    public const long LossMsMin = 20_000, EveryMsMin = 500, EveryMsMax = 3_600_000, DayMs = 86_400_000;

    public const long KeepMsMin = 60_000, KeepMsMax = 90 * DayMs;

    private const long EveryMsDefault = 2000;

    /// <summary>Returns whether the replicas run under a lease, because they must have ended before another node
    /// continues their work.</summary>
    public static bool IsFenced(this ServiceSpec spec) => spec.StableIdentity || spec.HasLease || spec.HasStandby();

    /// <summary>Returns whether the replicas run beside a volume with a standby, and follow it.</summary>
    public static bool HasStandby(this ServiceSpec spec) =>
        spec.Container is { Mounts.Count: > 0 } container && container.Mounts.Any(FollowsStandby);

    /// <summary>The replicas of a shared volume run on any node, and its server has the lease in their place.</summary>
    public static bool FollowsStandby(this MountSpec mount) => mount is { Standby: not null, SharedVolume: false };

    /// <summary>Returns the smallest loss that a volume of the service allows, or null if none names one.</summary>
    public static long? MaxLossMs(this ServiceSpec spec) =>
        spec.Container?.Mounts.Where(m => m.FollowsStandby() && m.Standby.MaxLossMs > 0)
            .Min(m => (long?)m.Standby.MaxLossMs);

    /// <summary>Returns a policy that satisfies all of these, with the defaults filled in.</summary>
    public static StandbyPolicy Strictest(IReadOnlyCollection<StandbyPolicy> policies) => new()
    {
        MaxLossMs = policies.Min(p => p.MaxLossMs),
        EveryMs = policies.Min(p => p.EveryMs > 0 ? p.EveryMs : EveryMsDefault),
        KeepMs = policies.Max(p => p.KeepMs > 0 ? p.KeepMs : DayMs),
    };

    public static string Describe(StandbyPolicy? policy) => policy is null ? "false"
        : Strictest([policy]) is var full && policy.Equals(new()) ? "true"
        : (full.MaxLossMs > 0 ? $"max_loss {Amount.Time(full.MaxLossMs)}, " : "")
            + $"every {Amount.Time(full.EveryMs)}, keep {Amount.Time(full.KeepMs)}";
}

using Orchestrator.Model.State;

namespace Orchestrator.Model.Fencing;

/// <summary>The times without a sign of life after which the cluster acts. Each step waits in proportion to the harm
/// that it does if the node is healthy.</summary>
/// <param name="SilentMs">Traffic avoids the node.</param>
/// <param name="DownMs">Its replicas are replaced.</param>
/// <param name="JobLostMs">Its jobs with one attempt fail.</param>
public sealed record SilenceLimits(long SilentMs, long DownMs, long JobLostMs)
{
    public const long LeastMs = 2000, MostMs = 86_400_000;

    public static SilenceLimits Default { get; } = new(3000, 20_000, 300_000);

    /// <summary>True if the node is down at once when it falls silent, whatever other machines say.</summary>
    public bool IsOneStep => SilentMs >= DownMs;

    /// <summary>Returns the limits of a cluster. Its settings come first, then the leader's flag.</summary>
    /// <param name="flagMs">The value of <c>--node-down-after</c>, before which nothing happens; 0 without it.</param>
    public static SilenceLimits Of(ClusterState state, long flagMs = 0)
    {
        var set = state.Cluster?.Silence ?? new SilenceSettings();
        var silentMs = FirstSet(set.SilentAfterMs, flagMs, Default.SilentMs);
        var downMs = FirstSet(set.DownAfterMs, flagMs, Math.Max(Default.DownMs, silentMs));
        return new(Math.Min(silentMs, downMs), downMs, FirstSet(set.JobLostAfterMs, Default.JobLostMs));
    }

    private static long FirstSet(params long[] times) => times.First(ms => ms > 0);
}

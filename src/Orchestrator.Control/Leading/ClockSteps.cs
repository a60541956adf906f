using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Store;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Leading;

/// <summary>
/// Shifts the times in the state if someone sets this leader's clock, or if it differs much from the last leader's
/// clock. Otherwise back-offs and deadlines would end at once, or last for hours.
/// </summary>
internal sealed class ClockSteps(ReplicatedStore store, LeaderProposals proposals, LeaderClock clock, ILogger logger)
{
    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(1);

    public async Task RunAsync(CancellationToken cancellation)
    {
        clock.Hold(TimeOf(store.State, store.Time.Now, clock.GetUtcNow()));
        try
        {
            while (true)
            {
                await ShiftAsync(clock.Jump, cancellation);
                await Tick.NextAsync(s_look, clock, cancellation);
            }
        }
        finally
        {
            clock.Release();
        }
    }

    /// <summary>
    /// Returns the time with which this leader's clock begins. If this server followed another leader before, it
    /// continues that leader's clock. Otherwise it uses its own clock. It corrects this clock only if the state already
    /// contains later times.
    /// </summary>
    internal static DateTimeOffset TimeOf(ClusterState state, DateTimeOffset? followed, DateTimeOffset now) => followed ?? now - Behind(state, now);

    /// <summary>
    /// Returns how far the clock is behind the newest time in the state, as a negative time span. Returns zero for
    /// usual differences between clocks.
    /// </summary>
    /// <remarks>A clock that is ahead of the state is not detected, because the cluster may just have been
    /// off.</remarks>
    internal static TimeSpan Behind(ClusterState state, DateTimeOffset now)
    {
        var newestMs = state.Replicas.Values.SelectMany(r => new[] { r.CreatedMs, r.RunningMs, r.NotReadyMs })
            .Concat(state.Nodes.Values.Select(n => n.StatusSinceMs))
            .Concat(state.Services.Values.SelectMany(PastTimesOf))
            .DefaultIfEmpty().Max();
        var behind = now - DateTimeOffset.FromUnixTimeMilliseconds(newestMs);
        return behind < -LeaderClock.Step ? behind : TimeSpan.Zero;
    }

    private static long[] PastTimesOf(Service service)
    {
        var rollout = service.Rollout ?? new();
        return
        [
            service.CreatedMs, service.Run?.FinishedMs ?? 0,
            rollout.StartedMs, rollout.ResumedMs, rollout.TrafficSinceMs, rollout.FinishedMs,
        ];
    }

    private async Task ShiftAsync(TimeSpan step, CancellationToken cancellation)
    {
        if (step == TimeSpan.Zero)
            return;
        var direction = step > TimeSpan.Zero ? "forward" : "back";
        logger.LogWarning(
            "this server's clock was set {Direction} by {Step}, so all waiting times and deadlines are moved by the "
            + "same time",
            direction, TimeSpan.FromSeconds((long)step.Duration().TotalSeconds));
        await proposals.ProposeAsync([new Operation { ShiftTimes = new() { ByMs = (long)step.TotalMilliseconds } }], cancellation);
    }
}

using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Xunit;

namespace Orchestrator.Tests.Model.Fencing;

public sealed class MachinePauseTests
{
    private static readonly AnswerTime s_last = new(ClusterMs: 5_000_000, OwnMs: 70_000);

    [Theory]
    // Answers usually come once a second.
    [InlineData(1000, 1000, false)]
    // A virtual machine that is moved to another host pauses for a moment, which is too short to matter.
    [InlineData(4000, 1000, false)]
    [InlineData(61_000, 1000, true)]
    // The node was cut off, but its own clock went on. Only a clock that stood still for some seconds shows a pause.
    [InlineData(60_000, 60_000, false)]
    [InlineData(60_000, 58_000, false)]
    [InlineData(60_000, 30_000, true)]
    // The server was paused, or the new leader's time is behind that of the last one.
    [InlineData(1000, 60_000, false)]
    [InlineData(-60_000, 1000, false)]
    public void The_clusters_time_runs_ahead_of_a_machine_that_was_paused(long clusterMs, long ownMs, bool wasPaused)
    {
        var pause = MachinePause.Between(s_last, new(s_last.ClusterMs + clusterMs, s_last.OwnMs + ownMs));
        Assert.Equal(wasPaused ? new MachinePause(s_last.OwnMs + ownMs, clusterMs) : null, pause);
    }

    [Theory]
    [InlineData(true, 0, 19_999, false)]
    [InlineData(true, 0, 20_000, true)]
    [InlineData(true, 60_000, 20_000, false)]
    [InlineData(true, 60_000, 60_000, true)]
    [InlineData(false, 0, 1_000_000, false)]
    public void Only_what_must_not_run_twice_and_may_have_been_replaced_is_in_doubt(
        bool isStable, long fenceAfterMs, long silentMs, bool isInDoubt) =>
        Assert.Equal(
            isInDoubt,
            new MachinePause(0, silentMs).IsInDoubt(new() { StableIdentity = isStable, FenceAfterMs = fenceAfterMs }));
}

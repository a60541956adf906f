using Orchestrator.Engine.Containers;
using Orchestrator.Model.Fencing;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Execution;

/// <summary>A limit that waits for another one is longer than it.</summary>
public sealed class TimeoutOrderTests
{
    // The answer needs this time for its way over a bad link.
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(2);

    [Fact]
    public void A_server_waits_longer_than_a_machine_works()
    {
        var all = typeof(NodeTimeouts).GetProperties().Select(each => (NodeTimeout)each.GetValue(null)!).ToList();

        Assert.NotEmpty(all);
        Assert.All(all, timeout => AssertRising(timeout.Work + Margin, timeout.Wait));
    }

    [Fact]
    public void The_keeper_thaws_containers_only_after_each_copy_has_given_up() =>
        AssertRising(FreezeTimeouts.Snapshot, FreezeTimeouts.Copy, FreezeTimeouts.Keeper);

    [Fact]
    public void A_silent_node_is_tried_and_can_find_another_server_before_it_is_down()
    {
        var limits = SilenceLimits.Default;
        var searchedMs = limits.SilentMs + NodeJudge.SearchMs;
        long[] steps = [WitnessChoice.TrialMs, limits.SilentMs, searchedMs, limits.DownMs, limits.JobLostMs];

        AssertRising([.. steps.Select(ms => TimeSpan.FromMilliseconds(ms))]);
    }

    [Fact]
    public void Pings_find_a_dead_server_soon_but_let_a_stream_outlast_a_dropout()
    {
        var longestDropout = TimeSpan.FromSeconds(30);

        AssertRising(Pings.Quick.After + Pings.Quick.Limit, TimeSpan.FromMilliseconds(NodeJudge.SearchMs));
        // TCP doubles its pauses, so the silence can last twice as long as the dropout.
        AssertRising(2 * longestDropout, Pings.Patient.Limit);
    }

    private static void AssertRising(params TimeSpan[] limits) => Assert.Equal(limits.Distinct().Order(), limits);
}

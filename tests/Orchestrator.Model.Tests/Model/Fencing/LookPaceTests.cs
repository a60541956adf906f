using CsCheck;
using Orchestrator.Model.Fencing;
using Xunit;

namespace Orchestrator.Tests.Model.Fencing;

public sealed class LookPaceTests
{
    [Theory]
    [InlineData(1000, 1000, true, LookPace.CalmMs)]
    [InlineData(1000, 1300, true, LookPace.AlertMs)]
    [InlineData(1000, 0, false, LookPace.AlertMs)]
    [InlineData(300, 0, true, LookPace.AlertMs)]
    public void The_leader_looks_less_often_only_while_all_nodes_are_heard_in_time(
        long heartbeatMs, long silentMs, bool wasHeard, long periodMs)
    {
        NodeSigns[] all = [SignsOf(0), SignsOf(silentMs, wasHeard)];

        Assert.Equal(periodMs, LookPace.PeriodMs(heartbeatMs, SilenceLimits.Default, all));
    }

    [Fact]
    public void A_lost_node_is_noticed_as_soon_as_with_frequent_looks() =>
        Gen.Select(Gen.Long[1001, 30_000], Gen.Long[0, 1000]).Seeded().Sample((limitMs, firstLookMs) =>
        {
            var (limits, lookMs) = (SilenceLimits.Default with { SilentMs = limitMs }, firstLookMs);
            while (lookMs <= limitMs)
                lookMs += LookPace.PeriodMs(1000, limits, [SignsOf(lookMs)]);
            Assert.InRange(lookMs, limitMs, limitMs + LookPace.AlertMs);
        });

    private static NodeSigns SignsOf(long silentMs, bool wasHeard = true) =>
        new NodeSigns("a", new Silence(wasHeard, silentMs)) { HasSession = true };
}

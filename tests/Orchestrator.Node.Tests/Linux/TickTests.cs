using Orchestrator.Linux;
using Orchestrator.Testing;
using Xunit;

namespace Orchestrator.Tests.Linux;

public sealed class TickTests
{
    [Theory]
    [InlineData(0, 1000, 1000), InlineData(330, 1000, 670), InlineData(930, 200, 70), InlineData(997, 1000, 1003)]
    public void A_wait_ends_at_the_next_tick_that_has_not_had_its_check(int nowMs, int periodMs, int waitMs)
    {
        var time = new ManualTime();
        time.Advance(TimeSpan.FromMilliseconds(nowMs));

        Assert.Equal(waitMs, Tick.Until(TimeSpan.FromMilliseconds(periodMs), time).TotalMilliseconds, tolerance: 0.1);
    }
}

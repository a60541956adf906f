using Orchestrator.Units;
using Xunit;

namespace Orchestrator.Tests.Units;

public sealed class BackoffTests
{
    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 3)]
    [InlineData(3, 12)]
    [InlineData(6, 60)]
    [InlineData(int.MaxValue, 60)]
    public void The_pause_doubles_up_to_its_limit(int failures, int seconds) => Assert.Equal(
        TimeSpan.FromSeconds(seconds), new Backoff(TimeSpan.FromSeconds(3), TimeSpan.FromMinutes(1)).After(failures));

    [Fact]
    public void A_kept_pause_grows_like_a_counted_one()
    {
        var (backoff, pause) = (Backoff.OfMs(300, 60_000), TimeSpan.Zero);
        for (var failures = 1; failures < 20; failures++)
            Assert.Equal(backoff.After(failures), pause = backoff.Next(pause));
        Assert.Equal(60_000, pause.TotalMilliseconds);
    }

    [Fact]
    public void Extreme_pauses_do_not_overflow()
    {
        Assert.True(Backoff.OfMs(long.MaxValue, long.MaxValue).MsAfter(int.MaxValue) > int.MaxValue);
        Assert.Equal(0, Backoff.OfMs(0, 1000).MsAfter(int.MaxValue));
    }
}

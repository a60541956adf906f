using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Xunit;

namespace Orchestrator.Tests.Agent.Local.UseCases;

public sealed class LocalTimesTests
{
    private const long NowMs = 1_000_000_000;

    private readonly ManualTime _clock = new() { Wrong = TimeSpan.FromMilliseconds(NowMs) };

    [Theory]
    [InlineData("1m30s", NowMs - 90_000)]
    [InlineData("1.5h", NowMs - 5_400_000)]
    [InlineData("2d", NowMs - 172_800_000)]
    [InlineData("12.5", 12_500)]
    [InlineData("1970-01-02T00:00:00Z", 86_400_000)]
    public void Durations_count_back_from_now(string text, long expected) =>
        Assert.Equal(expected, LocalTimes.ParseMs(text, _clock));

    [Theory]
    [InlineData("")]
    [InlineData("5y")]
    [InlineData("5m3")]
    [InlineData("yesterday")]
    public void Other_texts_are_refused(string text) =>
        Assert.Throws<LocalRefusal>(() => LocalTimes.ParseMs(text, _clock));

    [Fact]
    public void Until_chooses_older_objects()
    {
        var filters = new LocalFilters(["until=1m"], "until");
        Assert.True(filters.Until(NowMs - 61_000, _clock));
        Assert.False(filters.Until(NowMs - 59_000, _clock));
    }
}

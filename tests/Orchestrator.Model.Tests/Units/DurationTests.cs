using Orchestrator.Units;
using Xunit;

namespace Orchestrator.Tests.Units;

public sealed class DurationTests
{
    [Theory]
    [InlineData("500ms", 500)]
    [InlineData("1m30s", 90_000)]
    [InlineData("30s1m", 90_000)]
    [InlineData("1.5h", 5_400_000)]
    [InlineData("1w2d", 777_600_000)]
    [InlineData("0s", 0)]
    [InlineData("1ns", 1)]
    [InlineData("2000\u00b5s", 2)]
    public void A_duration_is_read_in_milliseconds(string text, long expected)
    {
        Assert.True(Duration.TryParse(text, out var milliseconds));
        Assert.Equal(expected, milliseconds);
    }

    [Theory]
    [InlineData("")]
    [InlineData("5")]
    [InlineData("s")]
    [InlineData("-1s")]
    [InlineData("1.2.3s")]
    [InlineData("1m 30s")]
    [InlineData("1y")]
    [InlineData("9999w")]
    [InlineData("79228162514264337593543950335w")]
    public void Other_texts_are_refused(string text) => Assert.False(Duration.TryParse(text, out _));
}

using Orchestrator.Units;
using Xunit;

namespace Orchestrator.Tests.Units;

public sealed class ByteSizeTests
{
    [Theory]
    [InlineData("1048576", 1L << 20)]
    [InlineData("7b", 7)]
    [InlineData("64KiB", 64L << 10)]
    [InlineData("512M", 512L << 20)]
    [InlineData("1.5 gb", 3L << 29)]
    [InlineData("2t", 2L << 40)]
    public void A_size_is_read_in_powers_of_1024(string text, long expected)
    {
        Assert.True(ByteSize.TryParse(text, out var bytes));
        Assert.Equal(expected, bytes);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("M", false)]
    [InlineData("-1", false)]
    [InlineData("1x", false)]
    [InlineData("8192p", true)]
    [InlineData("79228162514264337593543950335p", true)]
    public void Other_texts_are_refused(string text, bool isTooLarge) =>
        Assert.Equal((false, isTooLarge), (ByteSize.TryParse(text, out _), ByteSize.IsTooLarge(text)));
}

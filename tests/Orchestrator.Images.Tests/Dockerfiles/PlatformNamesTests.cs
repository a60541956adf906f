using Orchestrator.Dockerfiles.Evaluation;
using Xunit;

namespace Orchestrator.Tests.Dockerfiles;

public sealed class PlatformNamesTests
{
    [Theory]
    [InlineData("arm64", "linux/arm64")]
    [InlineData("x86_64", "linux/amd64")]
    [InlineData("armhf", "linux/arm/v7")]
    [InlineData("linux/arm/7", "linux/arm/v7")]
    public void Usual_names_are_known(string text, string platform) =>
        Assert.Equal(platform, PlatformNames.Parse(text).ToString());

    [Fact]
    public void A_single_word_must_be_a_processor() => Assert.Contains(
        "\"bogus\" is no known processor; expected one of 386, amd64",
        Assert.Throws<FormatException>(() => PlatformNames.Parse("bogus")).Message, StringComparison.Ordinal);
}

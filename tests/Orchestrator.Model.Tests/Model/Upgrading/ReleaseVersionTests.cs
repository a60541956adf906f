using Orchestrator.Model.Upgrading;
using Xunit;

namespace Orchestrator.Tests.Model.Upgrading;

public sealed class ReleaseVersionTests
{
    [Fact]
    public void Versions_are_ordered_by_their_numbers_and_a_suffix_comes_first()
    {
        string[] versions = ["0.9.0", "0.10.0", "1.0.0-1", "1.0.0-beta", "1.0.0-rc.2", "1.0.0-rc.10", "1.0.0", "100"];
        Assert.All(versions, version => Assert.True(ReleaseVersion.IsValid(version)));
        Assert.Equal(versions, Enumerable.Reverse(versions).Order(ReleaseVersion.Order));
    }

    [Theory]
    [InlineData("")]
    [InlineData("..")]
    [InlineData("v1.0.0")]
    [InlineData("1.0.0-")]
    [InlineData("1.0.0-a/../b")]
    [InlineData("1.0.0\n2.0.0")]
    [InlineData("1.99999999999999999999")]
    public void Other_texts_are_no_versions(string text) => Assert.False(ReleaseVersion.IsValid(text));
}

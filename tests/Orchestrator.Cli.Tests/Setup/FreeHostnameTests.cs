using Orchestrator.Setup;
using Xunit;

namespace Orchestrator.Tests.Setup;

public sealed class FreeHostnameTests
{
    [Theory]
    [InlineData("debian")]
    [InlineData("debian", "other")]
    [InlineData("debian-2", "Debian")]
    [InlineData("debian-3", "debian", "debian-2")]
    public void A_taken_name_gets_the_lowest_free_number(string expected, params string[] taken) =>
        Assert.Equal(expected, FreeHostname.For("debian", taken));
}

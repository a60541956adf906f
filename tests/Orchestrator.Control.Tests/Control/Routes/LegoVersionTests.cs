using Orchestrator.Control.Routes;
using Xunit;

namespace Orchestrator.Tests.Control.Routes;

public sealed class LegoVersionTests
{
    [Theory]
    [InlineData("lego version 4.9.1 linux/amd64", null)]
    [InlineData("lego version dev linux/amd64", null)]
    [InlineData("lego version 5.0.2 linux/amd64", "/bin/lego is lego 5")]
    [InlineData("lego version v12.1.0 linux/amd64", "/bin/lego is lego 12")]
    public void A_later_major_version_is_refused_by_name(string output, string? reason) =>
        Assert.Equal(reason, LegoVersion.FindObstacle("/bin/lego", output)?.Split(',')[0]);
}

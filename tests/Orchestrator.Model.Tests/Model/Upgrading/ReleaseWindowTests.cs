using Orchestrator.Model;
using Orchestrator.Model.Upgrading;
using Xunit;

namespace Orchestrator.Tests.Model.Upgrading;

public sealed class ReleaseWindowTests
{
    [Theory]
    [InlineData("0.6.9", true)]
    [InlineData("0.7.0-rc.1", false)]
    [InlineData("0.7.0", false)]
    [InlineData("0.10.0", false)]
    [InlineData("", false)]
    [InlineData(null, false)]
    public void Only_a_release_before_the_last_one_is_too_old(string? version, bool isTooOld) =>
        Assert.Equal(isTooOld, ReleaseWindow.IsTooOld(version));

    [Fact]
    public void A_server_does_not_run_beside_one_that_is_too_old()
    {
        var refusal = ReleaseWindow.RefuseServers([Server("last", 6, 7), Server("old", 6, 6)], ownLevel: 6);
        Assert.StartsWith("the server at old has a release before 0.7.0", refusal, StringComparison.Ordinal);
        Assert.Null(ReleaseWindow.RefuseServers([Server("last", 5, 7), Server("new", 5, 8)], ownLevel: 5));
    }

    [Fact]
    public void An_old_server_that_returns_to_an_upgraded_cluster_stops_no_other()
    {
        Assert.Null(ReleaseWindow.RefuseServers([Server("old", 6, 6)], ownLevel: 7));
        Assert.Null(ReleaseWindow.RefuseServers([Server("old", 6, 6), Server("new", 7, 8)], ownLevel: 0));
    }

    private static (string, GetClusterInfoResponse) Server(string address, int level, int known) =>
        (address, new GetClusterInfoResponse { FormatLevel = level, KnownLevel = known });
}

using Orchestrator.Model.Doctor;
using Orchestrator.Tests.Model.Reconciling;
using Xunit;

namespace Orchestrator.Tests.Model.Doctor;

public sealed class ClosedPortTests
{
    [Theory]
    [InlineData(80, 60_000, 1)]
    [InlineData(8080, 60_000, 0)]
    [InlineData(80, 0, 0)]
    public void A_route_is_a_problem_if_the_replicas_keep_listening_elsewhere(int port, long afterMs, int problems)
    {
        var cluster = new ReleaseStory(ReleaseStory.Plain("web").Route("shop.test")).Cluster;
        var replica = cluster.Live("web")[0];
        cluster.Listen(replica, port);

        var found = RouteChecks.OfClosedPorts(cluster.State, replica.Observed.StartedMs + afterMs);

        Assert.Equal(problems, found.Count());
    }
}

using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Xunit;
using static Orchestrator.Tests.Model.Reconciling.ReleaseStory;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>A service without a route or a port starts first if other services can call it.</summary>
public sealed class ListenerTests
{
    private readonly ReleaseStory _story = new ReleaseStory(Plain("api"), Plain("proxy"));

    [Theory, InlineData(8080, 2), InlineData(40000, 1), InlineData(0, 1)]
    public void Only_a_program_with_a_known_port_runs_twice(int port, int most)
    {
        _story.Cluster.Listen(_story.Cluster.Live("api")[0], port > 0 ? [port] : []);
        var running = new List<int>();
        _story.Cluster.Applied += _ => running.Add(_story.Cluster.Running("shop/api"));

        _story.Apply(Plain("api", "two"), Plain("proxy"));

        Assert.Equal((most, false), (running.Max(), _story["api"].IsUnderWay()));
    }

    [Theory, InlineData("one", false), InlineData("two", true)]
    public void The_port_may_change_only_together_with_another_service(string proxy, bool mayDiffer)
    {
        _story.Cluster.Listen(_story.Cluster.Live("api")[0], 8080, 40000);

        _story.Put(Plain("api", "two"), Plain("proxy", proxy));
        _story.Cluster.Reconcile();

        var next = _story.Cluster.Live("api")[^1];
        Assert.Equal([8080], AwaitedPorts.Of(_story.Cluster.State, next));
        Assert.Equal(mayDiffer, AwaitedPorts.MayDiffer(_story.Cluster.State, next));
    }

    [Theory]
    [InlineData(9090, 1000, true, false)]
    [InlineData(9090, 30_000, false, true)]
    [InlineData(81, 1000, true, true)]
    [InlineData(81, 59_000, false, false)]
    public void A_port_for_metrics_does_not_end_the_wait_early(int open, long ageMs, bool mayDiffer, bool hasBegun)
    {
        var replica = new Assignment { AwaitedPorts = { 80, 9090 }, PortsMayDiffer = mayDiffer };

        Assert.Equal(hasBegun, PortReports.HasBegunWithin(replica, [open], ageMs));
    }
}

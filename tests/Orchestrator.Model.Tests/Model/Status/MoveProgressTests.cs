using Orchestrator.Model;
using Orchestrator.Model.Status;
using Xunit;

namespace Orchestrator.Tests.Model.Status;

/// <summary>Tests the progress that a command shows while replicas that still serve are replaced.</summary>
public sealed class MoveProgressTests
{
    private readonly FakeCluster _cluster = new();

    public MoveProgressTests()
    {
        _cluster.AddNode("a");
        _cluster.AddNode("b");
        _cluster.Apply(WebOn("a"));
    }

    [Fact]
    public void A_service_is_not_up_before_it_has_left_a_forbidden_node()
    {
        _cluster.Do(Specs.Put(Specs.Stack("shop", WebOn("b"))));
        Assert.Equal((Outcome.Waiting, 0), (Progress().Outcome, Progress().Good));

        _cluster.Settle(patienceMs: 60_000);
        Assert.Equal("2/2 up", Progress().Describe(withDetail: true));
    }

    [Fact]
    public void An_update_counts_the_old_replicas_that_serve()
    {
        _cluster.Do(Specs.Put(Specs.Stack("shop", WebOn("a").With(web => web.Container.Image = "newer"))));

        Assert.Equal("0/2 updated, 2 serving", Progress().Describe(withDetail: false));
    }

    private static ServiceSpec WebOn(string node) =>
        Specs.Service("web", 2).With(web => web.Constraints.Add($"node.hostname=={node}"));

    private ServiceProgress Progress()
    {
        var state = _cluster.State;
        var stack = ServiceCounts.OfStack(state, "shop");
        var waiting = new WaitSoFar(TimeSpan.Zero, new Dictionary<string, int>());
        return ServiceProgress.Of(stack, waiting, new AppliedChange(state.Revision)).Single();
    }
}

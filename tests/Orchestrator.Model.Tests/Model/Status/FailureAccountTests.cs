using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Status;
using Xunit;

namespace Orchestrator.Tests.Model.Status;

public sealed class FailureAccountTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public FailureAccountTests() => _cluster.AddNode("a");

    [Fact]
    public void A_crash_loop_is_explained_by_a_replica_that_has_run()
    {
        _cluster.Apply(Specs.Service("web").With(web => web.Restart = new RestartPolicy { DelayMs = 60_000 }));
        var crashed = _cluster.Live("web")[0];
        _cluster.End(crashed, 3);
        _cluster.Settle();
        var stack = ServiceCounts.OfStack(_cluster.State, "shop");
        var progress = new ServiceProgress("web", 0, 1, Outcome.Failed, "", _cluster.Live("web")[0]);

        var account = FailureAccount.Of(stack, progress);

        Assert.Equal((crashed.Id, "shop/web is down"), (account.Witness?.Id, account.Serving));
    }

    [Fact]
    public void A_plan_tells_a_kept_volume_from_a_new_one()
    {
        var stack = Specs.Stack("shop", Specs.Service("db").Mount("data"));
        stack.Volumes.Add(new VolumeSpec { Name = "data" });
        IEnumerable<string> Plan() =>
            StackPlan.Compute(_cluster.State, stack).Single(each => each.Kind == "volume").Fields;
        Assert.Empty(Plan());

        _cluster.Do(Specs.Put(stack));
        _cluster.Settle();
        _cluster.Do(new Operation { RemoveStack = new RemoveStack { Name = "shop" } });
        _cluster.Settle();

        Assert.Equal(["shop_data is on a"], Plan());
    }
}

using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Tests.Model.Risks;
using Orchestrator.Tests.Model.Status;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>A constraint that no node meets stops only a global service.</summary>
public sealed class UnmetConstraintTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public UnmetConstraintTests()
    {
        _cluster.AddNode("a");
        _cluster.AddNode("b");
    }

    private List<Replica> Serving => _cluster.Live("web").FindAll(replica => replica.IsServing());

    [Theory, InlineData("one"), InlineData("two")]
    public void A_global_service_stays_too(string image)
    {
        var risky = new RiskyCluster("a", "b");
        risky.Apply(Web("one").With(web => web.Mode = ServiceMode.Global));
        var before = risky.Cluster.Live("web").Select(replica => replica.Id).ToList();

        risky.Do(risky.Put("shop", OnSsd(image).With(web => web.Mode = ServiceMode.Global)));

        Assert.Equal(VerdictState.Failed, risky.Cluster.AwaitVerdict().State);
        Assert.Equal(before, risky.Cluster.Live("web").Select(replica => replica.Id));
    }

    [Theory, InlineData("one"), InlineData("two")]
    public void The_apply_fails_and_the_replicas_stay(string image)
    {
        var before = Start(Web("one"));

        _cluster.Do(Specs.Put(Specs.Stack("shop", OnSsd(image))));
        var verdict = _cluster.AwaitVerdict();

        Assert.Equal(VerdictState.Failed, verdict.State);
        Assert.Contains("no node meets the constraints [node.labels.disk==ssd]", verdict.Causes[0].Detail);
        Assert.Equal(before, Serving.Select(replica => replica.Id));
        Assert.False(Assert.Single(WorkloadChecks.Of(_cluster.State, _cluster.NowMs)).Outage);
    }

    [Theory, InlineData("one"), InlineData("two")]
    public void The_replicas_are_restarted_and_drained_meanwhile(string image)
    {
        Start(Web("one"));
        _cluster.Apply(OnSsd(image));

        Serving.ForEach(replica => _cluster.End(replica, 1));
        _cluster.Settle(2000);
        _cluster.Drain("a");
        _cluster.Settle(40_000);

        Assert.Equal([("b", "one"), ("b", "one")], Serving.Select(r => (r.NodeId, r.Spec.Container.Image)));
    }

    [Fact]
    public void The_rollout_begins_when_a_node_gets_the_label()
    {
        Start(Web("one"));
        _cluster.Apply(OnSsd("two"));

        _cluster.Do(new Operation { UpdateNode = new UpdateNode { NodeId = "b", SetLabels = { ["disk"] = "ssd" } } });
        _cluster.Settle(6000);

        Assert.Equal([("b", "two"), ("b", "two")], Serving.Select(r => (r.NodeId, r.Spec.Container.Image)));
    }

    [Fact]
    public void The_deadline_causes_the_rollback_that_the_file_asks_for()
    {
        var before = Start(Web("one"));
        var policy = new RolloutPolicy { FailureAction = FailureAction.Rollback, ProgressDeadlineMs = 5000 };

        _cluster.Apply(OnSsd("two").With(web => web.Update = policy));
        _cluster.Settle(6000);

        Assert.Equal(1, _cluster.State.Services["shop/web"].Version);
        Assert.Equal(before, Serving.Select(replica => replica.Id));
    }

    [Fact]
    public void An_old_replica_stays_for_the_whole_watch_if_the_constraint_interrupts_an_update()
    {
        var startFirst = new RolloutPolicy { Order = RolloutOrder.StartFirst };
        ServiceSpec Version(string image) => Specs.Service("web", 1, image).With(web => web.Update = startFirst);
        // Neither of the next two versions has proved itself, so the newer one goes on.
        Start(Specs.Service("web", 1, "good"));
        _cluster.Apply(Specs.Service("web", 1, "one"));
        _cluster.Apply(Version("two"));

        _cluster.Apply(Version("three").With(web => web.Constraints.Add("node.labels.disk==ssd")));
        _cluster.Skip(2000);
        _cluster.Settle();
        Assert.Equal(["one", "two"], Serving.Select(replica => replica.Spec.Container.Image));

        _cluster.Settle(6000);
        Assert.Equal(["two"], Serving.Select(replica => replica.Spec.Container.Image));
    }

    [Fact]
    public void A_replica_stays_if_the_allowed_node_has_no_room()
    {
        _cluster.AddNode("small", cpus: 1, labels: [new("disk", "ssd")]);
        var before = Start(Web("one").Reserve(2, 10));

        _cluster.Apply(OnSsd("one").Reserve(2, 10));

        Assert.Equal(before, Serving.Select(replica => replica.Id));
    }

    private List<string> Start(ServiceSpec web)
    {
        _cluster.Apply(web);
        _cluster.Settle(2000);
        return Serving.ConvertAll(replica => replica.Id);
    }

    private static ServiceSpec Web(string image) => Specs.Service("web", 2, image).Route("shop.test");

    private static ServiceSpec OnSsd(string image) =>
        Web(image).With(web => web.Constraints.Add("node.labels.disk==ssd"));
}

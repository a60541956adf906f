using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.State;
using Xunit;
using static Orchestrator.Tests.Model.Sleeping.SleepStory;

namespace Orchestrator.Tests.Model.Sleeping;

public sealed class SleepChangeTests
{
    private readonly SleepStory _story = new SleepStory();

    [Fact]
    public void The_key_replaces_no_replica_and_its_removal_starts_the_service()
    {
        _story.Cluster.Apply(Specs.Service("web"));
        var replica = _story.Cluster.Live("web").Single().Id;
        _story.ApplyAndSleep(Sleeper("web"));
        Assert.Equal(replica, _story.State.ReplicasOf("shop/web").All.Single().Id);

        _story.Cluster.Apply(Specs.Service("web"));
        Assert.Equal(1, _story.Cluster.Running("shop/web"));
        Assert.Null(EndpointView.Compute(_story.State, _story["web"])!.Sleep);
    }

    [Fact]
    public void An_apply_proves_a_new_version_and_leaves_an_unchanged_one_asleep()
    {
        _story.ApplyAndSleep(Sleeper("web"));
        _story.Apply(Sleeper("web"));
        Assert.True(_story.Rests("web"));

        _story.Apply(Sleeper("web", 1, "new").With(spec => spec.Update = new RolloutPolicy { MonitorMs = 20_000 }));
        Assert.Equal(SleepPhase.Waking, _story.PhaseOf("web"));
        _story.Pass(19_000);
        Assert.Equal("new", _story.Cluster.Live("web").Single().Spec.Container.Image);
        _story.Until(() => !_story["web"].IsUnderWay());
        _story.Pass(IdleMs - 500);
        Assert.Equal(SleepPhase.Awake, _story.PhaseOf("web"));
        _story.Until("web", SleepPhase.Asleep);
    }

    [Fact]
    public void A_bad_version_is_rolled_back_and_the_old_one_sleeps_again()
    {
        _story.ApplyAndSleep(Sleeper("web"));
        _story.Apply(Sleeper("web", 1, "bad")
            .With(spec => spec.Update = new RolloutPolicy { FailureAction = FailureAction.Rollback }));
        _story.Until(() => _story.Rests("web"));
        Assert.Equal((1, 2), (_story["web"].Version, _story["web"].Rollout.RolledBack));
    }

    [Theory]
    [InlineData("replicas")]
    [InlineData("start-first")]
    [InlineData("canary")]
    [InlineData("blue-green")]
    public void The_old_version_serves_beside_a_bad_one_as_if_it_had_been_awake(string way)
    {
        ServiceSpec Web(string image) => Sleeper("web", way is "replicas" or "canary" ? 2 : 1, image).With(spec =>
            spec.Update = new RolloutPolicy
            {
                Order = way == "start-first" ? RolloutOrder.StartFirst : RolloutOrder.StopFirst,
                Canary = way == "canary" ? 1 : 0, BlueGreen = way == "blue-green",
            });
        _story.ApplyAndSleep(Web("app"));
        _story.Apply(Web("bad"));
        _story.Pass(20_000);
        Assert.Equal(RolloutState.RolloutPaused, _story["web"].Rollout.State);
        Assert.Contains(_story.Cluster.Live("web"), r => r.IsServing() && r.Spec.Container.Image == "app");

        _story.Apply(Web("good").With(spec => spec.Update.Canary = 0));
        _story.Until(() => _story.Rests("web"));
        Assert.Equal(3, _story["web"].Version);
    }

    [Fact]
    public void Scaling_wakes_it_and_scaling_to_0_ends_the_waiting_of_requests()
    {
        _story.ApplyAndSleep(Sleeper("web", 3));
        _story.Cluster.Do(Specs.Scale("shop/web", 2));
        _story.Until(() => _story.Cluster.Running("shop/web") == 2);
        _story.Until(() => _story.Rests("web"));

        _story.Cluster.Do(Specs.Scale("shop/web", 0));
        _story.Request("web");
        _story.Pass(1000);
        Assert.Null(_story["web"].Sleep);
        Assert.Empty(_story.State.Replicas);
    }

    [Fact]
    public void A_stopped_stack_does_not_wake_and_starts_awake()
    {
        _story.ApplyAndSleep(Sleeper("web"));
        _story.Cluster.Do(new Operation { SwitchStack = new SwitchStack { Name = "shop", Stopped = true } });
        _story.Request("web");
        _story.Pass(1000);
        Assert.Equal((0, null), (_story.Cluster.Containers(), _story["web"].Sleep));

        _story.Cluster.Do(new Operation { SwitchStack = new SwitchStack { Name = "shop" } });
        _story.Until(() => _story.Cluster.Running("shop/web") == 1);
        _story.Until("web", SleepPhase.Asleep);
    }

    [Fact]
    public void It_wakes_with_its_volume_and_elsewhere_without_one()
    {
        _story.ApplyAndSleep(Sleeper("web"), Sleeper("db").Mount("data"));
        string NodeOf(string name) => _story.State.ReplicasOf($"shop/{name}").Slot(1).Newest!.NodeId;
        var (web, db) = (NodeOf("web"), NodeOf("db"));
        Assert.NotEqual(web, db);
        _story.Cluster.Drain(web);
        _story.Request("web");
        _story.Request("db");
        _story.Until(() => _story.Cluster.Containers() == 2);
        Assert.Equal((db, db), (NodeOf("web"), NodeOf("db")));
    }

    [Fact]
    public void A_restored_cluster_keeps_a_replica_that_woke_after_the_backup()
    {
        _story.ApplyAndSleep(Sleeper("web"));
        var backup = _story.State;
        _story.Request("web");
        _story.Until("web", SleepPhase.Awake);
        var replica = _story.Cluster.Live("web").Single().Id;

        _story.Cluster.Restore(backup);
        _story.Pass(1000);

        Assert.Equal((SleepPhase.Awake, replica), (_story.PhaseOf("web"), _story.Cluster.Live("web").Single().Id));
    }

    [Fact]
    public void A_sleeping_service_survives_a_snapshot_and_can_be_removed()
    {
        _story.ApplyAndSleep(Sleeper("web", 2));
        _story.Pass(500);
        var read = ClusterState.FromSnapshot(_story.State.ToSnapshot());
        Assert.Equal(_story.State.Digest(), read.Digest());
        Assert.Empty(read.Unsettled);

        _story.Cluster.Do(new Operation { RemoveStack = new RemoveStack { Name = "shop" } });
        _story.Pass(500);
        Assert.Empty(_story.State.Services);
    }
}

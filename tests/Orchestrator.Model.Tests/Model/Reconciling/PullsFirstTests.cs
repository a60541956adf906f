using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>With the order stop-first, the old replica stops only when a node has pulled the image of the new
/// one.</summary>
public sealed class PullsFirstTests
{
    private readonly FakeCluster _cluster = new() { HoldsPulls = true };

    [Fact]
    public void The_old_replica_runs_until_the_image_is_there_and_the_next_one_follows_on_that_node()
    {
        AddNodes("a", "b");
        Apply(Specs.Service("web", 1, "v1"));
        var old = Running();
        Apply(Specs.Service("web", 1, "v2"), steps: 20);
        var next = Preparing();
        Assert.Equal((old, DesiredState.DesiredRunning), (Running(), old.Desired));
        Assert.Contains($"{next.Preparation.NodeId} pulls its image", next.Message, StringComparison.Ordinal);

        Pull();
        Steps(1);
        Assert.Equal(DesiredState.DesiredShutdown, _cluster.State.Replicas[old.Id].Desired);
        _cluster.Settle(2000);
        Assert.Equal((next.Id, next.Preparation.NodeId, "v2"), (Running().Id, Running().NodeId, Running().Spec.Container.Image));
        Assert.Equal(RolloutState.RolloutComplete, Web.Rollout.State);
    }

    [Fact]
    public void A_replica_that_takes_over_from_a_drained_node_stays_until_the_next_image_is_there()
    {
        AddNodes("a", "b");
        Apply(Specs.Service("web", 1, "v1").Reserve(3, 10));
        _cluster.Drain(Running().NodeId);
        Apply(Specs.Service("web", 1, "v2").Reserve(3, 10), steps: 5);
        var successor = _cluster.Live("web").Single(r => r.Spec.Container.Image == "v2" && r.IsServing());

        Apply(Specs.Service("web", 1, "v3").Reserve(3, 10), steps: 40);

        Assert.Equal((successor.Id, "v3"), (Running().Id, Preparing().Spec.Container.Image));
    }

    [Fact]
    public void A_pull_that_fails_stops_nothing_and_is_tried_again()
    {
        AddNodes("a", "b");
        Apply(Specs.Service("web", 1, "v1"));
        var old = Running();
        Apply(Specs.Service("web", 1, "v2"), steps: 1);
        for (var failures = 0; failures < 5; failures++)
        {
            Pull("image v2: the registry does not answer");
            Steps(100);
        }
        Assert.Equal((old.Id, RolloutState.RolloutPaused), (Running().Id, Web.Rollout.State));
        Assert.Contains("the registry does not answer", Web.Rollout.Message, StringComparison.Ordinal);
        Assert.Equal(5, Preparing().FailuresInRow);

        Pull();
        _cluster.Settle(60_000);
        Assert.Equal(("v2", RolloutState.RolloutComplete), (Running().Spec.Container.Image, Web.Rollout.State));
    }

    [Fact]
    public void With_rollback_the_old_replica_is_never_touched()
    {
        AddNodes("a");
        ServiceSpec Spec(string image) => Specs.Service("web", 1, image).With(s => s.Update = new() { FailureAction = FailureAction.Rollback });
        Apply(Spec("v1"));
        var old = Running();
        Apply(Spec("v2"), steps: 1);
        Pull("image v2: not found");
        _cluster.Settle(2000);
        Assert.Equal((old.Id, 1, 1), (Running().Id, Web.Version, _cluster.State.Replicas.Values.Count(r => r.IsLive())));
    }

    [Fact]
    public void What_crashes_before_the_image_is_there_comes_back_as_it_was()
    {
        AddNodes("a", "b");
        Apply(Specs.Service("web", 1, "v1"));
        Apply(Specs.Service("web", 1, "v2"), steps: 1);
        _cluster.End(Running(), 1);
        Steps(10);
        Assert.Equal("v1", Running().Spec.Container.Image);

        Pull("image v2: not found");
        _cluster.End(Running(), 1);
        Steps(20);
        Assert.Equal("v1", Running().Spec.Container.Image);

        Pull();
        Steps(20);
        Pull();
        _cluster.Settle(2000);
        Assert.Equal("v2", Running().Spec.Container.Image);
    }

    [Fact]
    public void Where_the_same_image_runs_nothing_is_pulled()
    {
        AddNodes("a");
        ServiceSpec Spec(string value) => Specs.Service("web").With(s => (s.Container.ImageDigest, s.Container.Environment["KEY"]) = ("sha256:1", value));
        Apply(Spec("1"));
        Apply(Spec("2"), steps: 0);
        _cluster.Reconcile();
        Assert.Equal(DesiredState.DesiredShutdown, Running().Desired);
        _cluster.Settle(2000);
        Assert.Equal("2", Running().Spec.Container.Environment["KEY"]);
    }

    [Fact]
    public void A_stable_replica_leaves_a_drained_node_when_the_next_one_has_the_image()
    {
        AddNodes("a", "b");
        Apply(Specs.Service("web").With(s => s.StableIdentity = true));
        var old = Running();
        _cluster.Drain(old.NodeId);
        Steps(20);
        Assert.Equal(old.Id, Running().Id);
        Assert.NotEqual(old.NodeId, Preparing().Preparation.NodeId);
        Pull();
        _cluster.Settle(2000);
        Assert.NotEqual(old.NodeId, Running().NodeId);
    }

    [Fact]
    public void A_volume_keeps_the_next_one_on_its_node()
    {
        AddNodes("a", "b", "c");
        ServiceSpec Spec(string image) => Specs.Service("web", 1, image).Mount("data");
        Apply(Spec("v1"));
        var node = Running().NodeId;
        foreach (var other in _cluster.State.Nodes.Keys.Where(n => n != node).ToList())
            _cluster.AddNode(other, cpus: 32, memoryMiB: 65536);
        Apply(Spec("v2"), steps: 1);
        Assert.Equal(node, Preparing().Preparation.NodeId);
    }

    [Fact]
    public void Without_room_for_the_new_version_the_old_one_stays()
    {
        AddNodes("a");
        Apply(Specs.Service("web").Reserve(1, 600));
        var old = Running();
        Apply(Specs.Service("web").Reserve(100, 600), steps: 50);
        Assert.Equal((old.Id, "no node fits: 1 node lacks 100 cpus to reserve"), (Running().Id, Preparing().Message));
        // The room of the old replica counts as free, because it stops before the new one starts.
        Apply(Specs.Service("web").Reserve(4, 600), steps: 1);
        Pull();
        _cluster.Settle(2000);
        Assert.Equal(4_000_000_000, Running().Spec.Reservations.NanoCpus);
    }

    [Fact]
    public void A_node_that_is_lost_while_it_pulls_is_replaced_by_another()
    {
        AddNodes("a", "b", "c");
        Apply(Specs.Service("web").With(s => s.StableIdentity = true));
        _cluster.Drain(Running().NodeId);
        Steps(1);
        var first = Preparing().Preparation.NodeId;
        _cluster.Cut(first);
        Steps(1);
        Assert.DoesNotContain(Preparing().Preparation.NodeId, new[] { first, Running().NodeId, "" });
    }

    private Service Web => _cluster.State.Services["shop/web"];

    private void AddNodes(params IEnumerable<string> names)
    {
        foreach (var name in names)
            _cluster.AddNode(name);
    }

    /// <param name="service">The only service of the stack.</param>
    /// <param name="steps">The number of steps afterwards; -1 to step until the cluster has settled.</param>
    private void Apply(ServiceSpec service, int steps = -1)
    {
        _cluster.Do(Specs.Put(Specs.Stack("shop", service).WithItsVolumes()));
        if (steps < 0)
            _cluster.Settle(2000);
        Steps(steps);
    }

    private void Steps(int count)
    {
        for (var i = 0; i < count; i++)
            _cluster.Step();
    }

    /// <summary>Reports the end of all pulls. An empty error means success.</summary>
    private void Pull(string error = "") => _cluster.Do(_cluster.State.Replicas.Values.Where(r => r.IsPreparing() && r.Preparation is { Done: false, NodeId.Length: > 0 })
        .Select(r => new Operation { SetPrepared = new() { ReplicaId = r.Id, NodeId = r.Preparation.NodeId, Revision = r.Preparation.Revision, Error = error } }));

    private Replica Running() => Assert.Single(_cluster.State.Replicas.Values, r => r.State() == ReplicaState.Running);

    private Replica Preparing() => Assert.Single(_cluster.State.Replicas.Values, r => r.IsPreparing());
}

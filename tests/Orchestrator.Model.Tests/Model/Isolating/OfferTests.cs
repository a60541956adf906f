using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Standbys;
using Orchestrator.Tests.Model.PreviewCopies;
using Orchestrator.Tests.Model.Standbys;
using Xunit;

namespace Orchestrator.Tests.Model.Isolating;

public sealed class OfferTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    private static ServiceSpec Web => Specs.Service("web").At(Isolation.Sandbox);

    [Fact]
    public void A_replica_waits_with_the_obstacles_of_the_nodes_and_holds_up_no_other_service()
    {
        _cluster.Offer("a", "runsc is missing");

        _cluster.Apply(Web, Specs.Service("worker", 4).With(spec => spec.Egress = new EgressList()));

        Assert.Contains("1 node does not offer the isolation sandbox (runsc is missing)", Only.Message);
        Assert.Equal(["a", "a", "a", "a"], _cluster.Live("worker").Select(replica => replica.NodeId));
        _cluster.Offer("a");
        _cluster.Settle();
        Assert.Equal("a", Only.NodeId);
    }

    [Fact]
    public void A_global_service_keeps_its_replica_after_a_failed_trial_but_gets_no_new_one()
    {
        _cluster.Offer("a");
        _cluster.Apply(Web.With(spec => spec.Mode = ServiceMode.Global));
        var first = Only.Id;

        _cluster.Offer("a", "runsc is missing");
        _cluster.Settle();
        Assert.Equal((first, DesiredState.DesiredRunning), (Only.Id, Told("a").Desired));

        _cluster.End(Only, 1);
        _cluster.Settle(10_000);
        Assert.Contains("runsc is missing", Only.Message);
    }

    [Fact]
    public void A_stored_entry_cannot_give_an_isolated_replica_to_an_agent_without_limits()
    {
        _cluster.AddNode("old");
        _cluster.Apply(Web);

        Assert.NotNull(_cluster.Propose(
            new Operation { AssignReplica = new AssignReplica { ReplicaId = Only.Id, NodeId = "old" } }).Refusal);
    }

    [Fact]
    public void A_volume_does_not_draw_a_replica_to_a_weaker_node()
    {
        _cluster.AddNode("old");
        _cluster.Apply(Specs.Service("web").Mount("data"));
        _cluster.Offer("a");

        Assert.Contains("needs node old", IsolationFindings.FindNoNode(_cluster.State, "shop", Web.Mount("data")));
        _cluster.Apply(Web.Mount("data"));

        var next = _cluster.Live("web").Single(replica => replica.Spec.Container.Isolation == Isolation.Sandbox);
        Assert.Contains("does not offer the isolation sandbox", next.Message);
        Assert.False(next.IsPlaced());
    }

    [Fact]
    public void The_data_of_a_preview_goes_to_a_node_with_the_demanded_level()
    {
        var story = new CopyStory();
        story.Cluster.Offer("c");
        story.Do(IsolatingCluster.Demand(new DemandsUpdate { Previews = Isolation.Sandbox }));

        story.Apply(CopyStory.File());

        Assert.Equal("c", Assert.Single(story.Plan.Steps).Target.Id);
    }

    [Fact]
    public void A_standby_without_the_level_cannot_take_over_but_gets_time_for_its_trial()
    {
        var story = new StandbyStory();
        story.Cluster.Offer("c");
        story.Cluster.Do(IsolatingCluster.Demand(Isolation.User));

        var group = StandbyGroups.Of(story.Cluster.State).Single();

        Assert.Contains("isolation user", StandbyPlaces.Obstacle(group, story.Facts, story.Cluster.State.Nodes["b"]));
        Assert.Equal("b", StandbyPlaces.Choose(group, story.Facts));
        Assert.Equal("c", StandbyPlaces.Choose(group, story.Facts with { ClusterMs = story.ClusterMs + 180_000 }));
    }

    private Replica Only => Assert.Single(_cluster.Live("web"));

    private Assignment Told(string node) =>
        Assert.Single(new NodeAssignments(node).Whole(ClusterView.Of(_cluster.State)).Put);
}

using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.State;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Dispatching;

public sealed class DeparturesTests
{
    private readonly ManualTime _time = new();
    private readonly Dictionary<string, ulong> _confirmed = new(StringComparer.Ordinal);
    private readonly Departures _departures;
    private ClusterView _view;

    public DeparturesTests()
    {
        _departures = new(_time);
        _view = ClusterView.Of(Serving(), null, _departures);
    }

    [Fact]
    public void A_replica_is_told_to_stop_when_every_node_has_confirmed_that_it_gets_no_requests()
    {
        var assignments = new NodeAssignments("a");
        assignments.Whole(_view);

        See(Shut("a1"));
        Assert.Empty(assignments.Difference(_view)!.Put);
        _confirmed["a"] = _view.State.Revision;
        Assert.False(Release());
        _confirmed["b"] = _view.State.Revision;
        Assert.True(Release());

        Assert.Equal(("a1", DesiredState.DesiredShutdown), assignments.Difference(_view)!.Put.Select(p => (p.ReplicaId, p.Desired)).Single());
    }

    [Fact]
    public void A_node_that_does_not_confirm_delays_it_only_so_long()
    {
        See(Shut("a1"));
        _confirmed["a"] = _view.State.Revision;

        _time.Advance(Departures.LongestWait - TimeSpan.FromMilliseconds(1));
        Assert.False(Release());
        Assert.Empty(_departures.Unconfirmed);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.True(Release());
        Assert.Equal(["a1"], _departures.Unconfirmed);
        Assert.False(Release());
        Assert.Empty(_departures.Unconfirmed);
    }

    [Fact]
    public void A_node_that_is_down_is_not_waited_for()
    {
        See(Shut("a1"));
        _confirmed["a"] = _view.State.Revision;
        See(new Operation { SetNodeStatus = new() { NodeId = "b", Status = NodeStatus.NodeDown } });

        Assert.True(Release());
    }

    /// <summary>The replica got no more traffic since it became unready. Nodes that have not applied this yet still
    /// send requests to it.</summary>
    [Fact]
    public void What_left_before_it_was_to_stop_is_waited_for_too()
    {
        var assignments = new NodeAssignments("a");
        assignments.Whole(_view);
        See(Observe("a1", new() { State = ReplicaState.Running, NotReady = true, ReadinessMs = 5 }));
        See(Shut("a1"));
        Assert.Empty(assignments.Difference(_view)!.Put);

        _confirmed["a"] = _confirmed["b"] = _view.State.Revision;
        Assert.True(Release());
        Assert.Equal(DesiredState.DesiredShutdown, assignments.Difference(_view)!.Put.Single().Desired);
    }

    /// <summary>The leader gave up the replicas of the lost node, but the other node may still send requests to
    /// them.</summary>
    [Fact]
    public void A_node_that_comes_back_goes_on_until_nobody_sends_to_it()
    {
        See(new Operation { SetNodeStatus = new() { NodeId = "a", Status = NodeStatus.NodeDown } });
        var successor = new Replica { Id = "b2", ServiceId = "shop/web", Slot = 1, NodeId = "b" };
        successor.SpecRevision = _view.State.Services["shop/web"].SpecRevision;
        See(new Operation { OrphanReplica = new() { ReplicaId = "a1" } }, new Operation { CreateReplica = successor },
            Observe("b2", new() { State = ReplicaState.Running }),
            new Operation { SetNodeStatus = new() { NodeId = "a", Status = NodeStatus.NodeReady } });

        var assignments = new NodeAssignments("a", ["a1"]);
        Assert.Equal(DesiredState.DesiredRunning, assignments.Whole(_view).Put.Single().Desired);
        Assert.Equal(DesiredState.DesiredShutdown, new NodeAssignments("a").Whole(_view).Put.Single().Desired);

        _confirmed["a"] = _confirmed["b"] = _view.State.Revision;
        Assert.True(Release());
        Assert.Equal(DesiredState.DesiredShutdown, assignments.Difference(_view)!.Put.Single().Desired);
    }

    /// <summary>A global service needs no replica on a node that is down, so the leader removes the replica's record at
    /// once.</summary>
    [Fact]
    public void A_replica_without_a_record_goes_on_until_nobody_sends_to_it()
    {
        See(new Operation { SetNodeStatus = new() { NodeId = "a", Status = NodeStatus.NodeDown } });
        See(new Operation { OrphanReplica = new() { ReplicaId = "a1" } },
            new Operation { RemoveReplica = new() { ReplicaId = "a1" } });
        Assert.False(Release());
        See(new Operation { SetNodeStatus = new() { NodeId = "a", Status = NodeStatus.NodeReady } });

        var assignments = new NodeAssignments("a", ["a1"]);
        Assert.Equal(DesiredState.DesiredRunning, assignments.Whole(_view).Put.Single().Desired);
        Assert.Empty(new NodeAssignments("a").Whole(_view).Put);

        _confirmed["a"] = _confirmed["b"] = _view.State.Revision;
        Assert.True(Release());
        Assert.Equal(["a1"], assignments.Difference(_view)!.Remove);
    }

    [Fact]
    public void Who_removes_a_service_does_not_wait()
    {
        See(new Operation { RemoveService = new() { ServiceId = "shop/web" } }, Shut("a1"));
        Assert.Empty(_view.HeldOn("a"));
    }

    /// <summary>A new leader does not know which changes the agents have received from the last one.</summary>
    [Fact]
    public void A_new_leader_waits_for_what_was_on_its_way()
    {
        var state = Apply(_view.State, Shut("a1"));
        Assert.Equal(["a1"], ClusterView.Of(state, null, new Departures(_time)).HeldOn("a").Keys);
    }

    [Fact]
    public void An_agent_has_confirmed_what_comes_before_the_first_thing_that_it_has_not()
    {
        var confirmations = new Confirmations();
        var endpoints = new Assignments { RemoveEndpoints = { "shop/web" } };
        confirmations.Tell(5, new Assignments { Whole = true });
        Assert.Equal(0ul, confirmations.Revision);
        confirmations.Confirm(5);
        confirmations.Tell(7, null);
        Assert.Equal(7ul, confirmations.Revision);
        confirmations.Tell(9, endpoints);
        confirmations.Tell(12, endpoints);
        Assert.Equal(7ul, confirmations.Revision);
        confirmations.Confirm(9);
        Assert.Equal(9ul, confirmations.Revision);
    }

    private bool Release()
    {
        var released = _departures.Release(_view.State, node => _confirmed.GetValueOrDefault(node));
        _view = ClusterView.Of(_view.State, _view, _departures);
        return released;
    }

    private void See(params Operation[] operations) => _view = ClusterView.Of(Apply(_view.State, operations), _view, _departures);

    private static Operation Observe(string replica, Observed observed)
    {
        observed.Addresses["shop_default"] = "10.160.16.1";
        return new() { SetObserved = new() { ReplicaId = replica, NodeId = replica[..1], Observed = observed } };
    }

    private static Operation Shut(string replica) => new() { SetDesired = new() { ReplicaId = replica, Desired = DesiredState.DesiredShutdown } };

    // Returns a state in which a service has one replica on each of two nodes, and both get requests.
    private static ClusterState Serving()
    {
        var state = ClusterState.Empty;
        foreach (var node in new[] { "a", "b" })
            state = Apply(state, new Operation { PutNode = new() { Id = node, Hostname = node, Description = Specs.Node(4, 4096) } },
                new Operation { SetNodeStatus = new() { NodeId = node, Status = NodeStatus.NodeReady } });
        state = Apply(state, Specs.Put(Specs.Stack("shop", Specs.Service("web", 2))));
        var revision = state.Services["shop/web"].SpecRevision;
        foreach (var (node, slot) in new[] { ("a", 1), ("b", 2) })
            state = Apply(state,
                new Operation { CreateReplica = new() { Id = $"{node}1", ServiceId = "shop/web", Slot = slot, SpecRevision = revision, NodeId = node } },
                new Operation
                {
                    SetObserved = new()
                    {
                        ReplicaId = $"{node}1",
                        NodeId = node,
                        Observed = new() { State = ReplicaState.Running, Addresses = { ["shop_default"] = $"10.160.16.{slot}" } },
                    },
                });
        return state;
    }

    private static ClusterState Apply(ClusterState state, params Operation[] operations)
    {
        var (next, result) = state.Apply(new Change { NowMs = 1, Operations = { operations } }, state.Revision + 1, 1);
        Assert.Null(result.Refusal);
        return next;
    }
}

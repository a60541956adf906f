using CsCheck;
using Orchestrator.Agent.Networking;
using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.State;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Dispatching;

public sealed class NodeAssignmentsTests
{
    /// <summary>An agent that has received only differences must know the same as one that receives everything
    /// now.</summary>
    [Fact]
    public void Whole_and_differences_add_up_to_the_whole() =>
        Gen.Select(Gen.Int[0, 8], Gen.Int[0, 6]).Array[1, 30].Seeded().Sample(steps =>
        {
            var state = TwoNodes();
            var view = ClusterView.Of(state);
            var assignments = new NodeAssignments("a");
            var agent = new AgentMemory();
            agent.Take(assignments.Whole(view));
            foreach (var (kind, value) in steps)
            {
                state = Step(state, kind, value);
                view = ClusterView.Of(state, view);
                if (assignments.Difference(view) is { } difference)
                    agent.Take(difference);
            }
            var fresh = new AgentMemory();
            fresh.Take(new NodeAssignments("a").Whole(ClusterView.Of(state)));
            Assert.Equal(fresh.ToString(), agent.ToString());
        });

    [Fact]
    public void Of_a_replica_that_came_to_run_all_nodes_hear_its_address_alone()
    {
        var state = Step(Step(Step(TwoNodes(), 0, 0), 0, 0), 2, 0);
        var view = ClusterView.Of(state);
        var assignments = new NodeAssignments("b");
        Assert.Single(assignments.Whole(view).PutEndpoints.Single().Networks.Single().Backends);

        view = ClusterView.Of(Apply(state, new Operation { SetObserved = new() { ReplicaId = state.Replicas.Keys.Last(), NodeId = "a", Observed = Observed(2) } }), view);
        var difference = assignments.Difference(view)!;
        Assert.Empty(difference.PutEndpoints);
        Assert.Equal("10.160.16.2", difference.ChangeBackends.Single().Put.Single().Address);
    }

    /// <summary>The replica may still run on the node, because the machine may only have been paused.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_returns_hears_which_replicas_were_given_up(bool isStable)
    {
        var state = Apply(TwoNodes(), Specs.Put(Specs.Stack("shop", Specs.Service("db", 1).With(s => s.StableIdentity = isStable))));
        state = Apply(state, new Operation { CreateReplica = new() { Id = "r", ServiceId = "shop/db", Slot = 1, SpecRevision = state.Services["shop/db"].SpecRevision, NodeId = "a" } });
        Assert.False(new NodeAssignments("a").Whole(ClusterView.Of(state)).Put.Single().GivenUp);

        state = Apply(state, new Operation { SetObserved = new() { ReplicaId = "r", NodeId = "a", Observed = new() { State = ReplicaState.Orphaned } } });
        var told = new NodeAssignments("a").Whole(ClusterView.Of(state)).Put.Single();
        Assert.Equal((DesiredState.DesiredShutdown, isStable), (told.Desired, told.GivenUp));
    }

    [Fact]
    public void All_nodes_hear_of_a_new_caller_of_a_guarded_service()
    {
        var state = Apply(TwoNodes(), Specs.Put(Specs.Stack("shop", Specs.Service("web", 2), Specs.Service("db", 1).With(s => s.Allow = new() { Services = { "web" } }))));
        state = Apply(state, new Operation { CreateReplica = new() { Id = "r", ServiceId = "shop/web", Slot = 1, SpecRevision = state.Services["shop/web"].SpecRevision, NodeId = "a" } });
        var view = ClusterView.Of(state);
        var assignments = new NodeAssignments("b");
        assignments.Whole(view);

        view = ClusterView.Of(Apply(state, new Operation { SetObserved = new() { ReplicaId = "r", NodeId = "a", Observed = new() { State = ReplicaState.Ready, Addresses = { ["shop_default"] = "10.160.16.2" } } } }), view);
        Assert.Equal(["10.160.16.2"], assignments.Difference(view)!.PutEndpoints.Single().Networks.Single().Callers);
    }

    [Fact]
    public void Together_with_a_successor_a_node_hears_that_the_service_before_it_was_removed()
    {
        static Operation Create(ClusterState state, string id, string service) => new()
        {
            CreateReplica = new() { Id = id, ServiceId = service, Slot = 1, SpecRevision = state.Services[service].SpecRevision, NodeId = "a" },
        };
        var state = Apply(TwoNodes(), Specs.Put(Specs.Stack("shop", Specs.Service("db"))));
        state = Apply(state, Create(state, "old", "shop/db"));
        var assignments = new NodeAssignments("a");
        Assert.False(assignments.Whole(ClusterView.Of(state)).Put.Single().ServiceRemoved);

        state = Apply(state, Specs.Put(Specs.Stack("shop", Specs.Service("database"))));
        state = Apply(state, Create(state, "new", "shop/database"));
        var view = ClusterView.Of(state);
        var told = assignments.Difference(view)!.Put.ToDictionary(a => a.ReplicaId, a => a.ServiceRemoved);
        Assert.Equal((true, false), (told["old"], told["new"]));
        Assert.Null(assignments.Difference(view));
    }

    [Fact]
    public void Peers_are_reached_at_their_data_address()
    {
        var description = Specs.Node(1, 1024).With(d => (d.Address, d.DataAddress, d.DataMtu) = ("10.0.0.2", "192.168.0.2", 9000));
        var state = Apply(TwoNodes(), new Operation { PutNode = new() { Id = "c", Hostname = "c", Description = description } });
        var peer = new NodeAssignments("a").Whole(ClusterView.Of(state)).Peers.Single(p => p.NodeId == "c");
        Assert.Equal(("192.168.0.2", 9000), (peer.Address, peer.Mtu));
    }

    [Fact]
    public void What_another_node_reports_is_no_difference()
    {
        var state = Step(TwoNodes(), 0, 3);
        var view = ClusterView.Of(state);
        var assignments = new NodeAssignments("b");
        assignments.Whole(view);

        Assert.Null(assignments.Difference(ClusterView.Of(Apply(state, Specs.Scale("unknown", 1)), view)));
    }

    [Fact]
    public void What_has_ended_is_not_run_again_by_a_machine_that_forgot_it()
    {
        var state = Step(TwoNodes(), 0, 0);
        var assignments = new NodeAssignments("a");
        assignments.Whole(ClusterView.Of(state));
        var ended = ClusterView.Of(Step(Step(state, 0, 2), 2, 1));
        Assert.Equal(ReplicaState.Failed, ended.State.Replicas.Values.Skip(1).First().State());

        Assert.Equal(DesiredState.DesiredShutdown, assignments.Difference(ended)!.Put.Single().Desired);
        Assert.Equal(
            [DesiredState.DesiredRunning, DesiredState.DesiredShutdown], new NodeAssignments("a").Whole(ended).Put.Select(a => a.Desired));
    }

    private static ClusterState TwoNodes() =>
        Apply(ClusterState.Empty, [.. new[] { "a", "b" }.Select(id => new Operation { PutNode = new() { Id = id, Hostname = id, Description = Specs.Node(4, 4096) } }),
            Specs.Put(Specs.Stack("shop", Specs.Service("web", 2)))]);

    private static ClusterState Step(ClusterState state, int kind, int value)
    {
        var service = state.Services.Values.FirstOrDefault();
        var replica = state.Replicas.Values.Skip(value).FirstOrDefault();
        return (kind, service, replica) switch
        {
            (0, not null, _) => Apply(state, new Operation { CreateReplica = new() { Id = $"r{state.Revision}", ServiceId = service.Id, Slot = value + 1, SpecRevision = service.SpecRevision, NodeId = value % 2 == 0 ? "a" : "b" } }),
            (1, _, not null) => Apply(state, new Operation { SetDesired = new() { ReplicaId = replica.Id, Desired = DesiredState.DesiredShutdown } }),
            (2, _, not null) => Apply(state, new Operation { SetObserved = new() { ReplicaId = replica.Id, NodeId = replica.NodeId, Observed = Observed(value) } }),
            (3, _, not null) => Apply(state, new Operation { RemoveReplica = new() { ReplicaId = replica.Id } }),
            (8, _, _) => Apply(state, new Operation { UpdateNode = new() { NodeId = value % 2 == 0 ? "a" : "b", SetLabels = { ["orc.weight"] = $"{(value / 2) + 1}" } } }),
            (5, _, _) => Apply(state, new Operation { SetNodeStatus = new() { NodeId = value % 2 == 0 ? "a" : "b", Status = value < 3 ? NodeStatus.NodeDown : NodeStatus.NodeReady } }),
            (6, _, _) => Apply(state, Specs.Put(Specs.Stack("shop", Specs.Service("web", value)))),
            (7, not null, _) when value == 0 => Apply(state, new Operation { RemoveStack = new() { Name = "shop" } }),
            (4, _, _) => Apply(state, new Operation { PutNode = new() { Id = $"n{value}", Hostname = "n", Description = Specs.Node(1, value) } }),
            _ => state,
        };
    }

    private static Observed Observed(int value) =>
        new() { State = value % 2 == 0 ? ReplicaState.Running : ReplicaState.Failed, Addresses = { ["shop_default"] = $"10.160.16.{value}" } };

    private static ClusterState Apply(ClusterState state, params Operation[] operations) =>
        state.Apply(new Change { NowMs = 1, Operations = { operations } }, state.Revision + 1, 1).State;

    private sealed class AgentMemory
    {
        private readonly SortedDictionary<string, Assignment> _replicas = new(StringComparer.Ordinal);
        private readonly AssignedNetworks _plane = new();

        public void Take(Assignments told)
        {
            foreach (var id in told.Remove)
                Assert.True(_replicas.Remove(id));
            foreach (var put in told.Put)
                _replicas[put.ReplicaId] = put;
            _plane.Merge(told);
        }

        public override string ToString() => string.Join("\n", [.. _replicas.Values, .. _plane.Endpoints.SelectMany(Lines).Order(StringComparer.Ordinal), .. _plane.Networks, .. _plane.Peers]);

        // Each backend gets a line of its own. The sorted lines do not depend on the order in which a slot's replicas
        // were sent.
        private static IEnumerable<string> Lines(ServiceEndpoint endpoint) =>
            endpoint.Networks.SelectMany(n => n.Backends.Select(b => $"{endpoint.ServiceId} {n.NetworkId} {b}").Prepend($"{endpoint.ServiceId} {n.NetworkId} {n.VirtualIp} {endpoint.Ports}"));
    }
}

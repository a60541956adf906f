using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Replicas;

/// <summary>Tests replicas that wait until a node has pulled their image, and only then are placed on it.</summary>
public sealed class PreparationTests
{
    private ClusterState _state = ClusterState.Empty;

    public PreparationTests()
    {
        Do([.. new[] { "a", "b" }.Select(id => new Operation { PutNode = new() { Id = id, Hostname = id, Description = Specs.Node(4, 4096) } }),
            Specs.Put(Specs.Stack("shop", Specs.Service("web").Reserve(1, 100)))]);
        Do(new Operation { CreateReplica = new() { Id = "r", ServiceId = "shop/web", Slot = 1, SpecRevision = _state.Services["shop/web"].SpecRevision, Preparation = new() } });
    }

    private Replica Replica => _state.Replicas["r"];

    [Fact]
    public void It_reserves_nothing_and_the_nodes_own_report_counts()
    {
        Choose("a");
        Assert.Equal((0, 0), (_state.ReplicasOn("a").Live, _state.ReplicasOn("a").ReservedNanoCpus));
        Report("b", Replica.Preparation.Revision);
        Assert.False(Replica.Preparation.Done);
        Report("a", Replica.Preparation.Revision);
        Assert.True(Replica.Preparation.Done);
    }

    [Fact]
    public void A_report_on_an_earlier_choice_is_passed_over()
    {
        Choose("a");
        var earlier = Replica.Preparation.Revision;
        Choose("b");
        Choose("a");
        Report("a", earlier, "no space left on device");
        Assert.Equal((ReplicaState.Pending, false), (Replica.State(), Replica.Preparation.Done));
    }

    [Fact]
    public void Without_its_image_it_is_rejected_by_the_node()
    {
        Choose("a");
        Report("a", Replica.Preparation.Revision, "image app: not found");
        Assert.Equal(("a", ReplicaState.Rejected, "image app: not found"), (Replica.NodeId, Replica.State(), Replica.Observed.Message));
        Assert.Empty(_state.ReplicasOn("a").Preparing);
    }

    [Fact]
    public void The_node_is_told_of_each_choice_once_until_the_replica_is_placed()
    {
        var node = new NodeAssignments("a");
        Assert.Empty(node.Whole(ClusterView.Of(_state)).Pulls);
        Choose("a");
        Assert.Equal(("r", "app"), Assert.Single(node.Difference(ClusterView.Of(_state))!.Pulls) is var pull ? (pull.ReplicaId, pull.Image) : default);
        Do(new Operation { SetMessage = new() { ReplicaId = "r", Message = "still waits" } });
        Assert.NotEqual(true, node.Difference(ClusterView.Of(_state))?.PullsSet);
        Choose("a");
        Assert.Equal(_state.Revision, Assert.Single(node.Difference(ClusterView.Of(_state))!.Pulls).Revision);
        Do(new Operation { AssignReplica = new() { ReplicaId = "r", NodeId = "a" } });
        var placed = node.Difference(ClusterView.Of(_state))!;
        Assert.Equal((true, 0, 1), (placed.PullsSet, placed.Pulls.Count, placed.Put.Count));
    }

    [Fact]
    public void A_snapshot_keeps_it()
    {
        Choose("b");
        var read = ClusterState.FromSnapshot(StateSnapshot.Parser.ParseFrom(_state.ToBytes()));
        Assert.Equal(_state.ToBytes(), read.ToBytes());
        Assert.Equal(["r"], read.ReplicasOn("b").Preparing.Keys);
    }

    private void Choose(string node) => Do(new Operation { PrepareReplica = new() { ReplicaId = "r", Preparation = new() { NodeId = node } } });

    private void Report(string node, ulong revision, string error = "") =>
        Do(new Operation { SetPrepared = new() { ReplicaId = "r", NodeId = node, Revision = revision, Error = error } });

    private void Do(params Operation[] operations)
    {
        (_state, var result) = _state.Apply(new Change { NowMs = 1, Operations = { operations } }, _state.Revision + 1, 1);
        Assert.Null(result.Refusal);
    }
}

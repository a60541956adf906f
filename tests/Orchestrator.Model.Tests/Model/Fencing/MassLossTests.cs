using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Fencing;

public sealed class MassLossTests
{
    private const long NowMs = 1_000_000;

    [Theory]
    [InlineData(9, 3, false)]
    [InlineData(9, 4, true)]
    [InlineData(3, 2, false)]
    [InlineData(3, 3, true)]
    [InlineData(100, 33, false)]
    [InlineData(100, 34, true)]
    public void Three_nodes_and_more_than_a_third_are_a_partition(int all, int silent, bool cutOff)
    {
        var state = Cluster(all);
        var changes = Changes(state, silent);
        Assert.Equal(silent, changes.Count);
        Assert.All(changes, c => Assert.Equal((NodeStatus.NodeDown, cutOff), (c.Status, c.CutOff)));
    }

    [Fact]
    public void The_first_one_found_silent_is_not_taken_for_a_single_loss()
    {
        var change = Assert.Single(
            Changes(Cluster(5), id => new(true, id is "n0" ? 3001 : id is "n1" or "n2" ? 2100 : 900)));
        Assert.True(change.CutOff);
    }

    [Fact]
    public void Nodes_that_were_lost_long_ago_count_for_nothing()
    {
        var state = Apply(Cluster(8), Enumerable.Range(4, 4).Select(i => Down($"n{i}", cutOff: false)), NowMs - 100_000);
        var changes = Changes(state, id => new(true, id is "n0" ? 3001 : id is "n1" or "n2" or "n3" ? 500 : 100_000));
        Assert.False(Assert.Single(changes).CutOff);
    }

    [Fact]
    public void When_the_others_are_back_the_last_one_is_lost_like_any_node()
    {
        var state = Apply(Cluster(5), Enumerable.Range(0, 3).Select(i => Down($"n{i}", cutOff: true)), NowMs);
        var changes = Changes(state, id => new(true, id == "n0" ? 9000 : 0));
        Assert.Equal([("n0", NodeStatus.NodeDown, false), ("n1", NodeStatus.NodeReady, false), ("n2", NodeStatus.NodeReady, false)],
            changes.Select(c => (c.NodeId, c.Status, c.CutOff)).Order());
    }

    [Fact]
    public void A_new_leader_that_has_not_heard_them_takes_them_for_cut_off_still()
    {
        var state = Apply(Cluster(5), Enumerable.Range(0, 3).Select(i => Down($"n{i}", cutOff: true)), NowMs);
        Assert.Empty(Changes(state, id => new(id is "n3" or "n4", 100)));
    }

    private static IReadOnlyList<NodeStatusChange> Changes(ClusterState state, int silent)
    {
        var names = Enumerable.Range(0, silent).Select(i => $"n{i}").ToHashSet();
        return Changes(state, id => new(true, names.Contains(id) ? 3001 : 500));
    }

    private static ClusterState Cluster(int nodes) => Apply(ClusterState.Empty, Enumerable.Range(0, nodes).SelectMany(i => new Operation[]
    {
        new() { PutNode = new() { Id = $"n{i}", Hostname = $"n{i}", Description = Specs.Node(1, 1024) } },
        new() { SetNodeStatus = new() { NodeId = $"n{i}", Status = NodeStatus.NodeReady } },
    }), 1);

    private static Operation Down(string node, bool cutOff) => new() { SetNodeStatus = new() { NodeId = node, Status = NodeStatus.NodeDown, CutOff = cutOff } };

    private static ClusterState Apply(ClusterState state, IEnumerable<Operation> operations, long nowMs) =>
        state.Apply(new Change { NowMs = nowMs, Operations = { operations } }, state.Revision + 1, 1).State;

    private static IReadOnlyList<NodeStatusChange> Changes(ClusterState state, Func<string, Silence> silenceOf) =>
        new NodeJudge(state, SilenceLimits.Of(state, flagMs: 3000), NowMs, silenceOf)
            .Changes(state.Nodes.Keys.Select(id => new NodeSigns(id, silenceOf(id)) { HasSession = true }));
}

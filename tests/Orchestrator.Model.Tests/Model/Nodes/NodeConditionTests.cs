using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Nodes;
using Xunit;

namespace Orchestrator.Tests.Model.Nodes;

public sealed class NodeConditionTests
{
    private readonly FakeCluster _cluster = new FakeCluster();
    private readonly Dictionary<string, MachineReport> _reports = [];

    public NodeConditionTests()
    {
        foreach (var name in "a b c".Split(' '))
        {
            _cluster.AddNode(name);
            _reports[name] = new MachineReport();
        }
    }

    private NodeConditions Conditions => new NodeConditions(_cluster.State, _reports, _cluster.NowMs);

    [Fact]
    public void Free_replicas_leave_an_isolated_node_and_return_later()
    {
        _cluster.Apply(Specs.Service("web", replicas: 3));
        Cut("a", "b", "c");

        Pass(seconds: 3);
        Assert.Equal(("isolated", 1), (_cluster.State.Nodes["a"].DescribeCondition(), CountOn("a")));
        Pass(seconds: 10);
        Assert.Equal((0, 3), (CountOn("a"), _cluster.Running("shop/web")));

        foreach (var report in _reports.Values)
            report.UnreachedNodes.Clear();
        Pass(seconds: 70);
        Assert.Equal(1, CountOn("a"));
    }

    [Fact]
    public void An_isolated_node_has_one_finding()
    {
        Cut("a", "b", "c");

        Pass(seconds: 1);

        Assert.Equal(
            "the node is isolated: most workers cannot reach its containers (b: VXLAN carries nothing to a)",
            Assert.Single(ConditionFindings.Of(_cluster.State)).Problem);
        Assert.Empty(new PeerReach(_cluster.State, _reports).FindTroubles());
    }

    [Fact]
    public void A_late_report_gives_the_same_finding_as_an_early_one()
    {
        _cluster.AddNode("d");
        _reports["d"] = new MachineReport();
        Cut("a", "c", "d");
        Pass(seconds: 1);

        Cut("a", "b");
        Pass(seconds: 1);

        Assert.EndsWith("(b: VXLAN carries nothing to a)", _cluster.State.Nodes["a"].Condition.Message);
    }

    [Fact]
    public void One_closed_path_isolates_no_node()
    {
        Cut("a", "b");

        Pass(seconds: 20);

        Assert.All(_cluster.State.Nodes.Values, node => Assert.True(node.IsFit()));
        Assert.Equal(["a", "b"], new PeerReach(_cluster.State, _reports).FindTroubles().Select(each => each.NodeId));
    }

    [Fact]
    public void A_new_leader_keeps_an_isolation_until_it_has_heard_the_others()
    {
        Cut("a", "b", "c");
        Pass(seconds: 15);

        _reports.Remove("b");
        _reports.Remove("c");

        Assert.Empty(Conditions.FindChanges());
    }

    [Fact]
    public void A_common_cause_empties_no_node()
    {
        _cluster.Apply(Specs.Service("web", replicas: 3));
        var before = _cluster.Live("web").Select(replica => replica.Id).ToList();

        Break("a", "b", "c");
        Pass(seconds: 60);

        Assert.Equal(before, _cluster.Live("web").Select(replica => replica.Id));
        Assert.Empty(Conditions.FindShutOut());
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_broken_node_is_given_up_only_if_that_helps_a_replica(bool hasData, bool isGivenUp)
    {
        var db = Specs.Service("db");
        db.StableIdentity = true;
        _cluster.Apply(hasData ? db.Mount("data") : db);
        var home = _cluster.Live("db")[0].NodeId;

        Break(home);
        Pass(seconds: 35);

        Assert.Equal(isGivenUp, Conditions.FindShutOut().Contains(home));
        Assert.False(NodeConditions.IsShutOut(_cluster.State.Nodes[home], isDiskBroken: false));
    }

    private int CountOn(string node) => _cluster.State.ReplicasOn(node).Live;

    private void Break(params string[] nodes)
    {
        foreach (var node in nodes)
            _reports[node].Condition = new NodeCondition { Kind = NodeConditionKind.NodeBroken };
    }

    private void Cut(string node, params string[] others)
    {
        _reports[node].UnreachedNodes.Add(others);
        foreach (var other in others)
            _reports[other].UnreachedNodes.Add(node);
    }

    private void Pass(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            if (Conditions.FindChanges() is { Count: > 0 } changes)
                _cluster.Do([.. changes]);
            _cluster.Skip(1000);
            _cluster.Settle();
        }
    }
}

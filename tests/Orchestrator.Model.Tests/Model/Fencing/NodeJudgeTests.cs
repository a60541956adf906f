using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Specs;
using Xunit;

namespace Orchestrator.Tests.Model.Fencing;

public sealed class NodeJudgeTests
{
    private readonly FakeCluster _cluster = new() { HasShippedTimes = true };

    public NodeJudgeTests()
    {
        _cluster.AddNode("a");
        _cluster.AddNode("b");
    }

    [Theory]
    [InlineData(true, false, Reach.Unknown, 3000, 20_000)]
    [InlineData(true, false, Reach.Unreached, 3000, 20_000)]
    [InlineData(true, false, Reach.Reached, 10_000, 60_000)]
    [InlineData(true, true, Reach.Unknown, 10_000, 27_000)]
    [InlineData(true, true, Reach.Unreached, 3000, 27_000)]
    [InlineData(false, false, Reach.Unknown, 10_000, 27_000)]
    [InlineData(false, false, Reach.Unreached, 3000, 27_000)]
    public void The_leader_doubts_itself_first(bool wasHeard, bool hasLostServer, Reach reach, long silent, long down)
    {
        Found(FormatLevel.Newest);
        var signs = new NodeSigns("a", new(wasHeard, 0)) { HasLostServer = hasLostServer, Reach = reach };

        Assert.Equal(["", "silent", "silent", "down"], Judge(signs, 0, silent, silent + 1, down, down + 1));
    }

    [Fact]
    public void The_flag_knows_only_one_step()
    {
        var (flagMs, down) = (30_000L, 30_000L);
        Found(FormatLevel.Newest);
        var reached = new NodeSigns("a", new(true, 0)) { Reach = Reach.Reached };

        Assert.Equal(["", "down"], Judge(reached, flagMs, down, down + 1));
        Assert.Equal(["", "down"], Judge(new NodeSigns("a", new(false, 0)), flagMs, 2 * down, (2 * down) + 1));
    }

    [Fact]
    public void The_settings_of_the_cluster_come_before_the_flag_and_must_be_in_order()
    {
        Found(FormatLevel.Newest);
        _cluster.Do(new Operation { UpdateCluster = new() { SilentAfterMs = 5000, JobLostAfterMs = 60_000 } });
        Assert.Equal(new SilenceLimits(5000, 30_000, 60_000), SilenceLimits.Of(_cluster.State, flagMs: 30_000));

        var refusal = _cluster.Propose(new Operation { UpdateCluster = new() { DownAfterMs = 4000 } }).Refusal;

        Assert.Equal(
            "cluster: node-silent-after is 5 s; it must not be more than node-down-after, which is 4 s",
            refusal.Message);
    }

    [Fact]
    public void Witnesses_do_not_delay_the_failover_of_a_replica_that_its_node_has_stopped()
    {
        Found(FormatLevel.Newest);
        var db = Specs.Service("db");
        db.StableIdentity = true;
        _cluster.Apply(db);
        var signs = new NodeSigns(_cluster.Live("db").Single().NodeId, new(true, 0)) { Reach = Reach.Reached };
        var goneMs = StableIdentity.GoneAfterMs(db);

        Assert.Equal(["silent", "down"], Judge(signs, 0, goneMs, goneMs + 1));
    }

    [Fact]
    public void A_silent_node_loses_its_traffic_and_gets_no_replica_but_keeps_those_that_it_has()
    {
        Found(FormatLevel.Newest);
        _cluster.Apply(Specs.Service("web", 2));
        var before = _cluster.Live("web").Select(replica => replica.Id).ToList();

        _cluster.Cut("a");
        _cluster.Skip(10_000);
        _cluster.Apply(Specs.Service("web", 2), Specs.Service("new", 2));

        // The second one is a spare.
        Assert.Equal(["b", "b"], Backends());
        Assert.All(_cluster.Live("new"), replica => Assert.Equal("b", replica.NodeId));
        _cluster.Return("a");
        _cluster.Settle(patienceMs: 5000);
        Assert.Equal(["a", "b"], Backends());
        Assert.Equal(before.Order(), _cluster.Live("web").Select(replica => replica.Id).Order());
    }

    [Fact]
    public void A_suspicion_never_takes_the_last_backend()
    {
        Found(FormatLevel.Newest);
        _cluster.Apply(Specs.Service("web", 2));

        _cluster.Cut("a", "b");
        _cluster.Settle();

        Assert.All(_cluster.State.Nodes.Values, node => Assert.True(node.IsSilent()));
        Assert.Equal(["a", "b"], Backends());
    }

    private void Found(int level) =>
        _cluster.Do(new Operation { PutCluster = new() { Id = "c", FormatLevel = level } });

    private List<string> Backends() =>
    [
        .. EndpointView.Compute(_cluster.State, _cluster.State.Services["shop/web"])!.Networks[0].Backends
            .Select(backend => backend.NodeId).Order(),
    ];

    private List<string> Judge(NodeSigns signs, long flagMs, params long[] times)
    {
        var limits = SilenceLimits.Of(_cluster.State, flagMs);
        var judge = new NodeJudge(_cluster.State, limits, _cluster.NowMs, _ => new Silence(true, 0));
        return [.. times.Select(ms => Word(judge.Changes([signs with { Silence = signs.Silence with { Ms = ms } }])))];
    }

    private static string Word(IReadOnlyList<NodeStatusChange> changes) =>
        changes is not [var change] ? "" : change.Status == NodeStatus.NodeDown ? "down" : "silent";
}

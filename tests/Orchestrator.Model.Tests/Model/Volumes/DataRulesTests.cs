using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Xunit;
using static Orchestrator.Tests.Model.Volumes.DataCluster;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>No replica starts with files that may be old, and no files go that may be the last good ones.</summary>
public sealed class DataRulesTests
{
    private readonly FakeCluster _cluster = Start();

    [Fact]
    public void After_a_move_only_the_new_files_start_and_only_the_old_ones_may_go()
    {
        _cluster.Move("b");

        Assert.Equal((DataObstacleKind.Outdated, null), (_cluster.WhyNotStart("a")?.Kind, _cluster.WhyNotStart("b")));
        Assert.Null(_cluster.WhyNotDelete("a"));
        Assert.StartsWith("volume shop_data is needed by shop/db; use --force", $"{_cluster.WhyNotDelete("b")}");
        Assert.Empty(DataFindings.Of(_cluster.State));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Old_files_and_their_node_stay_while_the_volume_is_lost(bool isRemoved)
    {
        _cluster.Move("b");
        Assert.Null(NodeRemoval.Obstacle(_cluster.State, _cluster.State.Nodes["a"]));
        _cluster.PowerOff("b");
        if (isRemoved)
            _cluster.Do(NodeRemoval.Operations(_cluster.State, _cluster.State.Nodes["b"], force: true));

        const string text = "a may have the last good copy of volume shop_data, because the one on b is lost or in "
            + "doubt; bring back b, or continue with this copy by `orc volume keep shop_data --node a`";
        Assert.Equal(text, $"{_cluster.WhyNotDelete("a")}");
        Assert.Equal(text, NodeRemoval.Obstacle(_cluster.State, _cluster.State.Nodes["a"]));
        Assert.Null(NodeRemoval.Obstacle(_cluster.State, _cluster.State.Nodes["c"]));
    }

    [Fact]
    public void The_refusal_to_remove_a_node_names_all_its_data()
    {
        var cluster = Start(Specs.Service("db").Mount("data").Mount("log"));
        cluster.Move("b");
        var cache = Specs.Service("cache").Mount("own").With(service => service.Constraints.Add("node.hostname==a"));
        cluster.Apply(Specs.Service("db").Mount("data").Mount("log"), cache);
        cluster.Settle();
        cluster.PowerOff("b");

        var refusal = NodeRemoval.Obstacle(cluster.State, cluster.State.Nodes["a"]);

        Assert.EndsWith("; the node also has data of shop_log, shop_own", refusal);
    }

    [Fact]
    public void The_loss_of_another_slot_does_not_keep_old_files()
    {
        _cluster.Move("b");
        _cluster.Do(new Operation { PutVolume = new PutVolume { Name = Data, NodeId = "c" } });
        _cluster.Do(Specs.Scale("shop/db", 2));
        _cluster.Settle();
        Assert.Equal(["b", "c"], _cluster.Live("db").Select(replica => replica.NodeId).Order());
        _cluster.PowerOff("c");

        Assert.Null(_cluster.WhyNotDelete("a"));
    }

    [Fact]
    public void Rivals_stop_the_service_and_the_message_names_both_with_a_command()
    {
        _cluster.AddRival("c");
        _cluster.Settle();

        const string text = "volume shop_data has a copy on a and another on c, and each may have writes that the "
            + "other lacks; choose one with `orc volume keep shop_data --node a` or "
            + "`orc volume keep shop_data --node c`";
        Assert.Equal(("", 0), (_cluster.Place(), _cluster.Running("shop/db")));
        Assert.Equal(text, $"{_cluster.WhyNotStart("a")}");
        Assert.Contains(text, _cluster.Live("db")[0].ToString());
        Assert.All(["a", "c"], node => Assert.Equal(DataObstacleKind.Rival, _cluster.WhyNotDelete(node)?.Kind));
        Assert.Contains("orc volume keep", Assert.Single(DataFindings.Of(_cluster.State)).Remedy);
    }

    [Fact]
    public void Two_nodes_with_one_hostname_are_named_by_their_ids()
    {
        _cluster.AddRival("c");
        _cluster.Do(new Operation { PutNode = new PutNode { Id = "a", Hostname = "db-host" } });
        Assert.Equal("db-host", _cluster.WhyNotStart("a")?.Node);
        _cluster.PowerOff("a");
        _cluster.Do(new Operation { PutNode = new PutNode { Id = "c", Hostname = "db-host" } });

        Assert.EndsWith("--node a` or `orc volume keep shop_data --node c`", $"{_cluster.WhyNotStart("a")}");
    }

    [Fact]
    public void The_slot_of_a_removed_rival_continues_with_the_other()
    {
        _cluster.AddRival("c");
        _cluster.Settle();
        _cluster.Do(new Operation { ForgetVolume = new ForgetVolume { Name = Data, NodeId = "a", Force = true } });
        _cluster.Settle();

        Assert.Equal("c", _cluster.Place());
        Assert.True(Assert.Single(_cluster.Copy("c").Users).Found);
    }

    [Fact]
    public void Found_files_match_if_they_are_the_recorded_ones_or_have_only_missed_a_new_name()
    {
        var first = DataIdentities.First("data", "a");
        var (second, sibling) = (DataIdentities.Next("one", first), DataIdentities.Next("other", first));
        bool Matches(DataIdentity? found, string arrival) =>
            DataRules.Matches(second, "move", new StoredVolume { Identity = found, Arrival = arrival });

        Assert.True(Matches(second, "move") && Matches(null, "move") && Matches(first, "move"));
        Assert.False(Matches(first, ""));
        Assert.False(Matches(sibling, "move"));
        Assert.False(Matches(DataIdentities.Next("later", second), "move"));
        Assert.False(Matches(DataIdentities.First("other", "a"), "move"));
    }

    [Fact]
    public void A_node_gets_the_identity_only_for_files_that_are_those_of_the_record()
    {
        _cluster.Move("b");
        var files = _cluster.State.FilesOn("b")[0];
        IEnumerable<StoredVolume> Ordered(string node, StoredVolume found) =>
            NodeDataOrders.For(_cluster.State, node, new MachineReport { Volumes = { found } }).Identities;

        Assert.Equal([files], Ordered("b", new StoredVolume(files) { Identity = null }));
        Assert.Empty(Ordered("b", files));
        Assert.Empty(Ordered("b", new StoredVolume(files) { Identity = null, Arrival = "an earlier move" }));
        Assert.Empty(Ordered("b", new StoredVolume(files) { Identity = DataIdentities.First("other", "b") }));
        Assert.Empty(Ordered("a", new StoredVolume { Name = Data }));
        Assert.Equal(files.Identity, NodeDataOrders.IdentitiesOf(_cluster.State, _cluster.Live("db")[0])[Data]);
    }

    [Fact]
    public void Replaced_files_may_go_only_while_their_volume_is_safe()
    {
        var report = new MachineReport
        {
            Replaced =
            {
                new ReplacedFiles { Id = "named", Volume = Data, Identity = _cluster.Copy("a").Identity },
                new ReplacedFiles { Id = "unnamed", Volume = Data },
                new ReplacedFiles { Id = "removed", Volume = "shop_gone" },
            },
        };
        IEnumerable<string> Deletable() => NodeDataOrders.For(_cluster.State, "b", report).Deletable;

        Assert.Equal(["named", "unnamed", "removed"], Deletable());
        _cluster.PowerOff("a");
        Assert.Equal(["removed"], Deletable());
        _cluster.Return("a");
        _cluster.AddRival("c");
        Assert.Equal(["removed"], Deletable());
    }

    [Theory]
    [InlineData(DataObstacleKind.Behind, "`orc volume failover v` continues with the newer copy, and `orc volume")]
    [InlineData(DataObstacleKind.Unconfirmed, "start b and c and d and more, or continue with these files by `orc")]
    [InlineData(DataObstacleKind.Foreign, "`orc volume keep v --node a` continues with them, and `orc volume failover")]
    [InlineData(DataObstacleKind.MayBeLast, "continue with this copy by `orc volume failover v`")]
    public void A_remedy_names_a_command(DataObstacleKind kind, string remedy) =>
        Assert.Contains(remedy, new DataObstacle(kind, "v", "a", ["b", "c", "d", "e"]) { CanFailOver = true }.Remedy);
}

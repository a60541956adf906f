using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Standbys;
using Xunit;
using static Orchestrator.Tests.Model.Volumes.DataCluster;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>A restored cluster continues with the newest files, or waits if it cannot tell which ones they are.
/// </summary>
public sealed class RestoredDataTests
{
    private static readonly string[] s_nodes = ["a", "b", "c", "d"];

    [Fact]
    public void The_last_owner_wins_in_each_order_of_the_nodes() =>
        Gen.Select(Gen.Int[1, 3].Array[0, 4], Gen.Int[0, 4], Gen.Shuffle(s_nodes), Gen.Bool).Seeded().Sample(
            (moves, backupAt, order, runs) =>
            {
                var cluster = Start();
                List<ClusterState> states = [cluster.State];
                foreach (var step in moves)
                {
                    cluster.Move(s_nodes[(Array.IndexOf(s_nodes, cluster.Place()) + step) % s_nodes.Length]);
                    states.Add(cluster.State);
                }
                var (owner, replica) = (cluster.Place(), cluster.Live("db")[0].Id);
                cluster.RestoreAlone(states[backupAt % states.Count]);

                foreach (var node in order)
                    cluster.ReturnFrom(states[^1], node, runs);
                cluster.Settle();

                Assert.Equal([owner], cluster.Holders());
                Assert.Equal(owner, cluster.Place());
                Assert.Equal(runs, cluster.Live("db")[0].Id == replica);
                Assert.NotNull(cluster.WhyNotDelete(owner));
                var copy = cluster.Copy(owner);
                Assert.True(DataRules.Matches(copy.Identity, copy.Arrival, states[^1].FilesOn(owner)[0]));
            }, iter: 200);

    [Fact]
    public void Writes_to_the_old_files_after_the_restore_make_them_a_rival_of_the_newer_ones()
    {
        var cluster = Start();
        var backup = cluster.State;
        cluster.Move("b");
        var last = cluster.State;
        cluster.RestoreAlone(backup);
        cluster.ReturnFrom(last, "a");
        cluster.Settle(60_000);
        Assert.Equal("a", cluster.Place());

        cluster.ReturnFrom(last, "b", runs: true);
        cluster.Settle();

        Assert.Equal(["a", "b"], cluster.Holders());
        Assert.Equal("", cluster.Place());
        Assert.All(["a", "b"], node => Assert.Equal(DataObstacleKind.Rival, cluster.WhyNotDelete(node)?.Kind));
    }

    [Theory]
    [InlineData("b", "c")]
    [InlineData("c", "b")]
    public void Two_arrivals_without_identities_wait_for_a_user(string first, string second)
    {
        var cluster = Start();
        var backup = cluster.State;
        cluster.Move("b");
        cluster.Move("c");
        var last = cluster.State;
        cluster.RestoreAlone(backup);

        foreach (var node in (string[])[first, second, "a", "d"])
            cluster.ReturnFrom(last, node, hasIdentities: false);
        cluster.Settle();

        Assert.Equal(["b", "c"], cluster.Holders());
        Assert.Equal("", cluster.Place());
    }

    [Theory]
    [InlineData("returns")]
    [InlineData("is removed")]
    [InlineData("is given up")]
    public void A_volume_with_a_standby_waits_for_each_node_that_may_have_taken_over(string end)
    {
        var cluster = new StandbyStory().Cluster;
        var backup = cluster.State;
        cluster.RestoreAlone(backup);
        foreach (var node in (string[])["a", "b", "c"])
            cluster.ReturnFrom(backup, node);
        cluster.Settle(60_000);
        Assert.Equal("", cluster.Place());
        Assert.Contains("a newer copy may be on d, which has not returned", $"{cluster.WhyNotDelete("a")}");

        if (end == "returns")
            cluster.ReturnFrom(backup, "d");
        else
            cluster.Do(end == "is removed" ? NodeRemoval.Operations(cluster.State, cluster.State.Nodes["d"], true)
                : [cluster.Keep("a"), cluster.Keep("a", Log)]);
        cluster.Settle(60_000);

        Assert.Equal("a", cluster.Place());
    }

    [Theory, InlineData("returns"), InlineData("is removed")]
    public void No_volume_begins_while_a_node_that_may_have_it_is_missing(string end)
    {
        var cluster = Start(Specs.Service("web"));
        var withoutPool = new PutNode { Id = "d", Hostname = "d", Description = Specs.Node(4, 8192) };
        cluster.Do(new Operation { PutNode = withoutPool });
        var backup = cluster.State;
        cluster.Apply(Specs.Service("db").Mount("data").With(db => db.Constraints.Add("node.hostname==d")));
        var last = cluster.State;
        cluster.RestoreAlone(backup);
        foreach (var node in (string[])["a", "b", "c"])
            cluster.ReturnFrom(last, node);
        cluster.Apply(Specs.Service("db").Mount("data"));
        cluster.Settle(600_000);
        Assert.Equal("", cluster.Place());
        Assert.Contains("`orc node rm --force d`", cluster.Live("db")[0].Message);

        if (end == "returns")
            cluster.ReturnFrom(last, "d");
        else
            cluster.Do(NodeRemoval.Operations(cluster.State, cluster.State.Nodes["d"], force: true));
        cluster.Settle(60_000);

        Assert.Matches(end == "returns" ? "d" : "[abc]", cluster.Place());
    }

    [Fact]
    public void A_replica_that_has_run_through_the_restore_waits_for_nobody()
    {
        var cluster = new StandbyStory().Cluster;
        var (backup, replica) = (cluster.State, cluster.Live("db")[0].Id);
        cluster.RestoreAlone(backup);

        cluster.ReturnFrom(backup, "a", runs: true);

        Assert.Null(cluster.WhyNotStart("a"));
        Assert.Equal(DesiredState.DesiredRunning, cluster.State.Replicas[replica].Desired);
    }

    [Fact]
    public void A_volume_that_was_made_anew_after_the_backup_is_not_pruned()
    {
        var cluster = Start();
        cluster.RestoreAlone(cluster.State);
        var files = new StoredVolume { Name = Data, Identity = DataIdentities.First("anew", "c") };

        cluster.Do(new Operation { AdoptVolumes = new AdoptVolumes { NodeId = "c", Volumes = { files } } });

        Assert.Equal(DataObstacleKind.Needed, cluster.WhyNotDelete("c")?.Kind);
    }
}

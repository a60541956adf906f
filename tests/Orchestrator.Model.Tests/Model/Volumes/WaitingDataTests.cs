using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Standbys;
using Xunit;
using static Orchestrator.Tests.Model.Volumes.DataCluster;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>A service waits while its files are in doubt, and its message names a command that can work.</summary>
public sealed class WaitingDataTests
{
    [Fact]
    public void A_replica_that_has_not_started_does_not_confirm_its_files_after_a_restore()
    {
        var cluster = new StandbyStory().Cluster;
        var (backup, known) = (cluster.State, cluster.Live("db")[0]);
        cluster.RestoreAlone(backup);
        cluster.ReturnFrom(backup, "a");
        var waiting = new FoundReplica
        {
            ReplicaId = "waiting", ServiceId = known.ServiceId, Stack = known.Stack, Service = known.Service, Slot = 1,
            Spec = known.Spec, Observed = new Observed { State = ReplicaState.Assigned },
        };

        cluster.Do(new Operation { AdoptReplica = new AdoptReplica { NodeId = "a", Replica = waiting } });

        Assert.DoesNotContain("waiting", cluster.State.Replicas.Keys);
        Assert.Equal(DataObstacleKind.Unconfirmed, cluster.WhyNotStart("a")?.Kind);
    }

    [Fact]
    public void A_service_with_a_new_name_also_waits_for_the_absent_nodes_after_a_restore()
    {
        var cluster = DataCluster.Start(DataCluster.WithStandby());
        var backup = cluster.State;
        cluster.RestoreAlone(backup);
        cluster.ReturnFrom(backup, "a");

        cluster.Apply(DataCluster.WithStandby().With(service => service.Name = "store"));
        cluster.Settle(120_000);

        Assert.Equal(DataObstacleKind.Unconfirmed, cluster.WhyNotStart("a")?.Kind);
        Assert.Equal("", Assert.Single(cluster.Live("store")).NodeId);
    }

    [Fact]
    public void A_restored_cluster_does_not_offer_the_files_of_a_node_that_is_down()
    {
        var cluster = new StandbyStory().Cluster;
        var backup = cluster.State;
        cluster.RestoreAlone(backup);
        cluster.ReturnFrom(backup, "b");
        cluster.Do(new Operation { OrphanReplica = new OrphanReplica { ReplicaId = cluster.Live("db")[0].Id } });

        cluster.Settle(120_000);

        Assert.Contains("which is down; `orc volume failover", cluster.Live("db")[0].Message);
    }

    [Fact]
    public void A_restored_cluster_offers_a_snapshot_if_the_files_have_left_their_node()
    {
        var cluster = new StandbyStory().Cluster;
        var backup = cluster.State;
        cluster.RestoreAlone(backup);

        cluster.ReturnFrom(backup, "a", lacks: Data);

        Assert.EndsWith($"by `orc volume restore {Data} --at 0s`", cluster.WhyNotStart("a")?.Remedy);
        var log = DataRules.WhyNotStart(cluster.State, cluster.State.Volumes[Log], cluster.Copy("a", Log));
        Assert.EndsWith($"by `orc volume keep {Log} --node a`", log?.Remedy);
        cluster.Do(new Operation { HoldVolume = new HoldVolume { Name = Data, NodeId = "a", Reason = "is restored" } });
        cluster.Do(new Operation { PutVolume = new PutVolume { Name = Data, NodeId = "a", Arrival = "snapshot" } });
        Assert.False(cluster.Copy("a").IsMissing);
    }

    [Fact]
    public void A_rival_copy_blocks_no_update_of_a_service_with_a_standby()
    {
        var cluster = new StandbyStory().Cluster;
        cluster.AddRival("c");

        Assert.Empty(StandbyRules.Errors(cluster.State.Stacks["shop"].Spec, cluster.State));
    }

    [Fact]
    public void A_volume_with_a_rival_gets_a_standby_after_a_choice_that_deletes_nothing()
    {
        var cluster = Start();
        cluster.AddRival("c");

        var errors = StandbyRules.Errors(new StackSpec { Name = "shop", Services = { WithStandby() } }, cluster.State);

        Assert.EndsWith($"or `orc volume keep {Data} --node c`", Assert.Single(errors));
    }

    [Fact]
    public void A_restored_cluster_begins_no_volume_with_a_standby_before_its_nodes_have_returned()
    {
        var cluster = Start(Specs.Service("web"));
        var backup = cluster.State;
        cluster.RestoreAlone(backup);
        foreach (var node in (string[])["a", "b", "c"])
            cluster.ReturnFrom(backup, node);

        cluster.Apply(WithStandby());
        cluster.Settle(120_000);
        Assert.Contains("its files may be on d, which has not returned", cluster.Live("db")[0].Message);

        cluster.ReturnFrom(backup, "d");
        cluster.Settle();
        Assert.Equal(1, cluster.Running("shop/db"));
    }

    [Fact]
    public void Volumes_of_one_service_on_two_nodes_name_the_move_that_unites_them()
    {
        var cluster = Start(Specs.Service("db").Mount("data").Mount("log"));
        cluster.Do(new Operation
        {
            HoldVolume = new HoldVolume { Name = Log, NodeId = "a", Reason = "is being moved", Stop = true },
        });
        cluster.Settle();

        cluster.Do(new Operation
        {
            ReleaseVolume = new ReleaseVolume { Name = Log, NodeId = "a", MovedTo = "b", Arrival = "move" },
        });
        cluster.Settle();

        Assert.EndsWith($"`orc volume move {Log} a` brings them together", cluster.Live("db")[0].Message);
    }
}

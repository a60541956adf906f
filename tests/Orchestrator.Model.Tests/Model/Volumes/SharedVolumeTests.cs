using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.Status;
using Orchestrator.Tests.Model.Planning;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>The volume "shop_data" begins on a, before the nodes b to d join.</summary>
public sealed class SharedVolumeTests
{
    private readonly FakeCluster _cluster = DataCluster.Start(Web(1));

    private IEnumerable<string> Nodes => _cluster.Live("web").Select(replica => replica.NodeId).Order();

    private IEnumerable<string> Primaries =>
        _cluster.Live("web").Select(replica => replica.SharedVolumes.Single().NodeId).Distinct();

    public static ServiceSpec Web(int replicas, bool isShared = true) => Specs.Service("web", replicas).Mount("data")
        .With(web => web.Container.Mounts[0].SharedVolume = isShared);

    [Theory, InlineData("replicated"), InlineData("global"), InlineData("stable")]
    public void Replicas_on_all_nodes_mount_the_one_copy(string kind)
    {
        Apply(Web(4).With(web =>
        {
            (web.Mode, web.Replicas) = kind == "global" ? (ServiceMode.Global, 0) : (web.Mode, 4);
            web.StableIdentity = kind == "stable";
        }));

        Assert.Equal(["a", "b", "c", "d"], Nodes);
        Assert.Equal(["a"], Primaries);
        Assert.Equal("a", _cluster.State.Volumes.Values.Single().Copies.Single().NodeId);
    }

    [Fact]
    public void The_replicas_of_a_first_apply_agree_on_the_primary_node()
    {
        Apply(Specs.Service("new", 4).Mount("files").With(spec => spec.Container.Mounts[0].SharedVolume = true));

        var mounts = _cluster.Live("new").Select(replica => replica.SharedVolumes.Single()).Distinct();
        Assert.Equal(_cluster.Holders("shop_files"), mounts.Select(mount => mount.NodeId));
        Assert.Equal(4, _cluster.Live("new").DistinctBy(replica => replica.NodeId).Count());
    }

    [Fact]
    public void A_volume_keeps_its_files_when_it_gets_the_key_and_when_it_loses_it()
    {
        Apply(Web(4));

        Apply(Web(4, isShared: false));
        Assert.Equal(["a", "a", "a", "a"], Nodes);
        Assert.Empty(SharedVolumeOrders.Of(_cluster.State));

        Apply(Web(4));
        Assert.Equal(["a"], Primaries);
        Assert.Equal(["a"], _cluster.Holders());
    }

    [Fact]
    public void The_server_admits_only_the_nodes_that_run_its_replicas()
    {
        Apply(Web(3));
        Assert.Equal(Nodes.Select(node => _cluster.State.Nodes[node].Number), Admitted());

        Apply(Web(1));
        Assert.Equal(Nodes.Select(node => _cluster.State.Nodes[node].Number), Admitted());

        Apply(Web(0));
        Assert.Empty(SharedVolumeOrders.Of(_cluster.State));
    }

    [Fact]
    public void The_server_stays_for_replicas_that_were_given_up_and_may_return()
    {
        Apply(Web(3));
        var admitted = Admitted().ToList();

        _cluster.Cut("a", "b", "c", "d");
        _cluster.Do(_cluster.Live("web").Select(replica =>
            new Operation { OrphanReplica = new OrphanReplica { ReplicaId = replica.Id } }));
        _cluster.Settle();

        Assert.Equal(["", "", ""], Nodes);
        Assert.Equal(admitted, Admitted());
    }

    [Fact]
    public void A_node_without_nfs_gets_no_replica_and_its_package_is_named()
    {
        _cluster.AddNode("old");

        Apply(Web(5).With(web => web.MaxReplicasPerNode = 1));

        Assert.Equal(["", "a", "b", "c", "d"], Nodes);
        Assert.Contains("linux-modules-extra", Waiting().Message, StringComparison.Ordinal);
    }

    [Theory, InlineData("/var/lib/postgresql/data"), InlineData("/var/lib/mysql"), InlineData("/data/db")]
    public void A_database_is_refused(string target)
    {
        var stack = Stack(Web(1).With(web => web.Container.Mounts[0].Target = target));

        var error = Assert.Single(StackValidation.Validate(stack, _cluster.State));

        Assert.Contains($"is refused for the database in {target}", error, StringComparison.Ordinal);
    }

    [Fact]
    public void The_key_needs_the_eighth_level()
    {
        var old = DataCluster.Start(level: FormatLevel.Seventh);

        Assert.Contains("x-orc-shared", Assert.Single(StackValidation.Validate(Stack(Web(1)), old.State)));
        Assert.Empty(StackValidation.Validate(Stack(Web(1)), _cluster.State));
    }

    [Fact]
    public void A_replica_without_room_beside_a_plain_volume_names_the_key()
    {
        Apply(Web(1, isShared: false).Reserve(3, 100));

        Apply(Web(2, isShared: false).Reserve(3, 100));

        Assert.Contains("with `x-orc-shared: true` on the volume", Waiting().Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Replicas_wait_for_a_lost_primary_and_continue_when_it_returns()
    {
        Apply(Web(3));
        var others = _cluster.Live("web").FindAll(replica => replica.NodeId != "a");

        _cluster.PowerOff("a");
        _cluster.Settle();
        Assert.All(others, replica => Assert.False(ReplicaStatuses.IsReady(_cluster.State, replica)));
        Assert.StartsWith("volume shop_data is on a", HeldReplica.Explain(_cluster.State, others[0], _cluster.NowMs));
        Assert.Contains("volume shop_data is on a", Waiting().Message, StringComparison.Ordinal);

        _cluster.Boot("a");
        _cluster.Settle(60_000);
        Assert.Equal(3, _cluster.Running("shop/web"));
        Assert.Subset(_cluster.Live("web").Select(each => each.Id).ToHashSet(), others.Select(r => r.Id).ToHashSet());
    }

    [Fact]
    public void A_drain_of_the_primary_restarts_all_replicas_on_the_moved_files()
    {
        Apply(Web(3));
        var before = _cluster.Live("web").Select(replica => replica.Id).ToList();

        _cluster.Drain("a", movesVolumes: true);
        _cluster.Settle(10_000);

        Assert.Equal(3, _cluster.Running("shop/web"));
        Assert.NotEqual("a", Assert.Single(Primaries));
        Assert.Equal(_cluster.Holders(), Primaries);
        Assert.Empty(_cluster.Live("web").IntersectBy(before, replica => replica.Id));
    }

    [Fact]
    public void A_replica_that_waits_for_a_held_volume_does_not_count_as_one_without_a_node()
    {
        var hold = new HoldVolume { Name = DataCluster.Data, NodeId = "a", Reason = "is being moved", Stop = true };

        _cluster.Do(new Operation { HoldVolume = hold });
        _cluster.Settle();

        Assert.Equal("waits, because volume shop_data is being moved", Waiting().Message);
        Assert.False(Waiting().HasNoPlace());
    }

    [Fact]
    public void The_forecast_knows_that_the_primary_is_needed_without_a_replica()
    {
        Apply(Web(2).With(web => web.Constraints.Add("node.hostname != a")));
        Assert.DoesNotContain("a", Nodes);

        Assert.Equal("Waits 0/2", _cluster.Without("a").Brief("web"));
        Assert.Equal(2, _cluster.Without(Nodes.First()).Of("web").Remaining);
    }

    [Fact]
    public void Replicas_need_no_lease_although_their_volume_has_a_standby()
    {
        var web = Web(3).With(spec => spec.Container.Mounts[0].Standby = new StandbyPolicy { MaxLossMs = 60_000 });

        Apply(web);

        Assert.False(web.IsFenced());
        Assert.True(Assert.Single(SharedVolumeOrders.Of(_cluster.State)["a"]).HasLease);
    }

    private static StackSpec Stack(ServiceSpec service) => Specs.Stack("shop", service).WithItsVolumes();

    private void Apply(ServiceSpec service)
    {
        _cluster.Apply(service);
        _cluster.Settle(10_000);
    }

    private Replica Waiting() => Assert.Single(_cluster.Live("web"), replica => !replica.IsPlaced());

    private IEnumerable<int> Admitted() => Assert.Single(SharedVolumeOrders.Of(_cluster.State)["a"])
        .Clients.Select(client => client.NodeNumber).Order();
}

using Orchestrator.Model;
using Orchestrator.Model.Planning;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Xunit;
using static Orchestrator.Tests.Model.Backups.BackedUpCluster;

namespace Orchestrator.Tests.Model.Backups;

public sealed class SharedDataTests
{
    private const string Name = "shop_data";

    private readonly BackedUpCluster _shop = new BackedUpCluster();

    private FakeCluster Cluster => _shop.Cluster;

    private string Nodes =>
        string.Join(' ', Cluster.Live("web").Where(each => each.IsPlaced()).Select(each => each.NodeId).Order());

    [Fact]
    public void The_schedule_stays_when_the_replica_goes_to_another_node()
    {
        Begin(replicas: 1);
        var first = _shop.Data(Name).Copy.NodeId;

        Cluster.Drain(first);
        Cluster.Settle();
        _shop.Cover();

        Assert.Equal([Name], _shop.Schedules);
        Assert.Equal(Nodes, _shop.Data(Name).Copy.NodeId);
        Assert.NotEqual(first, Nodes);
    }

    [Fact]
    public void A_hold_stops_the_replicas_of_all_nodes_until_its_release()
    {
        Begin(replicas: 2);

        Cluster.Do(Hold(new HoldVolume { Stop = true }));
        Cluster.Settle();
        Assert.Equal("", Nodes);
        Cluster.Do(new Operation { ReleaseVolume = new ReleaseVolume { Name = Name } });
        Cluster.Settle();

        Assert.Equal("a b", Nodes);
    }

    [Fact]
    public void No_other_node_gets_a_device_while_one_copies_it()
    {
        Begin(replicas: 1);
        var reader = Nodes;

        Cluster.Do(Hold(new HoldVolume { NodeId = reader, SparesNode = true }));
        _shop.Risky.Do(Specs.Scale("shop/web", 2));

        Assert.Equal($"{reader} {reader}", Nodes);
    }

    [Fact]
    public void A_file_server_is_saved_apart_from_the_other_volumes_of_its_service()
    {
        _shop.Apply("shop", Service("web", KindsOfData.MountOf("nfs"), Volume("settings")));

        Assert.Equal(["shop_settings"], _shop.GroupOf("shop_settings"));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Only_replace_overwrites_the_files_after_the_loss_of_a_node(bool replaces)
    {
        Begin(replicas: 1);
        _shop.Lose(Nodes);

        var request = new RestoreClusterRequest { Stack = "shop", Replaces = replaces };
        var plan = RestorePlan.Of(_shop.State, request, Cluster.NowMs);

        Assert.Equal(replaces ? [Name] : [], plan.Volumes.Select(volume => volume.Data.Name));
        Assert.All(plan.Volumes, volume => Assert.Equal("", volume.Problem));
    }

    [Fact]
    public void A_device_that_is_marked_as_shared_later_has_one_schedule()
    {
        _shop.Apply("shop", Service("web", KindsOfData.MountOf("device")));

        _shop.Apply("shop", Service("web", new MountSpec(KindsOfData.MountOf("device")) { Shared = true }));

        Assert.True(_shop.Data(Name).IsShared);
        Assert.True(SharedData.IsExclusive(_shop.State, Name));
    }

    [Fact]
    public void A_directory_of_one_node_keeps_its_own_backups_beside_a_shared_one_of_that_name()
    {
        Cluster.AddNode("b");
        _shop.Apply("shop", On("b", Service("web", KindsOfData.MountOf("shared"))));

        _shop.Apply("blog", On("a", Service("db", KindsOfData.MountOf("path"))));

        Assert.Equal(["/srv/data", "/srv/data@a"], _shop.Schedules);
    }

    private static Operation Hold(HoldVolume hold) => new Operation
    {
        HoldVolume = new HoldVolume(hold) { Name = Name, Reason = "is being copied", IsShared = true },
    };

    private void Begin(int replicas)
    {
        Cluster.AddNode("b");
        _shop.Apply("shop", Service("web", KindsOfData.MountOf("nfs")).With(spec => spec.Replicas = replicas));
    }
}

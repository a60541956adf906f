using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Restoring;
using Orchestrator.Tests.Model.Risks;
using Xunit;

namespace Orchestrator.Tests.Model.Backups;

/// <summary>The kinds of data against the events that can part a replica from its files.</summary>
/// <remarks>With data of one node, a replica "waits", "joins", "follows" or is "restored". Others are "free",
/// because all nodes have their files, or their author has called them dispensable.</remarks>
public sealed class KindTableTests
{
    private const string OfOneNode = "drain waits, loss waits, scale joins, reader follows, recovery restored";
    private const string OfAnyNode = "drain free, loss free, scale free, reader free, recovery free";

    [Theory]
    [InlineData("volume", OfOneNode), InlineData("external", OfOneNode), InlineData("path", OfOneNode)]
    [InlineData("bound", OfOneNode), InlineData("shared", OfAnyNode), InlineData("nfs", OfAnyNode)]
    [InlineData("ephemeral", OfAnyNode)]
    public void Each_event_keeps_a_replica_with_its_files(string kind, string row)
    {
        var mount = KindsOfData.MountOf(kind);

        Assert.Equal(
            row,
            $"drain {AfterDrain(mount)}, loss {AfterLoss(mount)}, scale {AtScale(mount)}, reader {OfReader(mount)}, "
            + $"recovery {AfterRecovery(mount)}");
    }

    private static (RiskyCluster Shop, string Node) Start(MountSpec mount)
    {
        var shop = new RiskyCluster("a", "b");
        shop.Apply(RiskyCluster.Db(mount));
        return (shop, shop.Cluster.Live("db").Single().NodeId);
    }

    private static string Outcome(RiskyCluster shop, string node)
    {
        shop.Cluster.Settle(60_000);
        return shop.Cluster.Live("db").Any(replica => replica.NodeId is not "" and var id && id != node)
            ? "free" : "waits";
    }

    private static string AfterDrain(MountSpec mount)
    {
        var (shop, node) = Start(mount);
        shop.Do(new Operation { UpdateNode = new UpdateNode { NodeId = node, Availability = Availability.Drain } });
        return Outcome(shop, node);
    }

    private static string AfterLoss(MountSpec mount)
    {
        var (shop, node) = Start(mount);
        shop.Cluster.PowerOff(node);
        shop.Cluster.Skip(60_000);
        return Outcome(shop, node);
    }

    private static string AtScale(MountSpec mount)
    {
        var (shop, node) = Start(mount);
        shop.Do(Specs.Scale("shop/db", 2));
        return shop.Cluster.Live("db").TrueForAll(replica => replica.NodeId == node) ? "joins" : "free";
    }

    private static string OfReader(MountSpec mount)
    {
        var (shop, node) = Start(mount);
        var read = mount is { Type: MountType.Volume, External: false, Ephemeral: false, DriverOptions.Count: 0 }
            ? new MountSpec { Source = "shop_data", External = true } : mount;
        shop.Do(shop.Put("other", RiskyCluster.Db(new MountSpec(read) { ReadOnly = true }, "viewer")));
        return shop.Cluster.State.ReplicasOf("other/viewer").All.Single().NodeId == node ? "follows" : "free";
    }

    private static string AfterRecovery(MountSpec mount)
    {
        var saved = new BackedUpCluster();
        saved.Apply("shop", RiskyCluster.Db(mount));
        saved.Lose("a");
        return new LostData(saved.State, "shop").Wanted.Any(data => data.Schedule is not null) ? "restored" : "free";
    }
}

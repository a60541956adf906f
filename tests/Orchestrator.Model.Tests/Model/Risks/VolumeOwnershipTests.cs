using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Risks;

public sealed class VolumeOwnershipTests
{
    [Theory, InlineData(true), InlineData(false)]
    public void A_volume_belongs_to_the_stack_that_declares_it_even_if_that_comes_later(bool isRestored)
    {
        var shop = new RiskyCluster();
        var reader = RiskyCluster.Db(new MountSpec { Source = "shop_data", External = true });
        shop.Do(isRestored ? new Operation { PutVolume = new PutVolume { Name = "shop_data", NodeId = "a" } }
            : shop.Put("bank", reader));

        shop.Apply(RiskyCluster.Db(RiskyCluster.Volume("data")));
        shop.Do(shop.Put("blog", reader));

        Assert.Equal("shop", shop.Cluster.State.Volumes["shop_data"].Stack);
    }

    [Fact]
    public void A_prune_leaves_a_volume_that_waits_for_its_new_stack()
    {
        var (shop, db) = (new RiskyCluster(), RiskyCluster.Db(RiskyCluster.Volume("data")));
        string? Reason() => VolumeNeeds.FindHidden(shop.Cluster.State, "shop_data", "a");
        shop.Apply(db);
        shop.Do(new Operation { RenameStack = new RenameStack { Name = "shop", To = "store" } });
        shop.Do(new Operation { RemoveStack = new RemoveStack { Name = "shop" } });
        Assert.Contains("may wait", Reason());

        shop.Do(shop.Put("store", db));
        Assert.Contains("is needed", Reason());

        shop.Do(new Operation { RemoveStack = new RemoveStack { Name = "store" } });
        Assert.Null(Reason());
    }
}

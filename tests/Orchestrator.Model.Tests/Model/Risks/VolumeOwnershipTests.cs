using Orchestrator.Model;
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
}

using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Volumes;

public sealed class UnnamedDataTests
{
    [Fact]
    public void A_service_that_gets_a_named_volume_is_told_where_its_data_stays()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a");
        var before = Specs.Stack("shop", Specs.Service("db").With(s => s.Container.UnnamedVolumes.Add("/data")));
        cluster.Do(Specs.Put(before));
        cluster.Settle();
        var named = Specs.Stack("shop", Specs.Service("db").With(s => s.Container.Mounts.Add(new MountSpec { Source = "data", Target = "/data" }))).WithItsVolumes();
        Assert.Equal(
            "service db will begin with an empty volume data, because its data in /data is in another volume, "
                + $"{VolumeNames.OfSlot("shop", "db", 1, "/data")}; docs/guides/volumes.md tells how to copy it",
            Assert.Single(UnnamedData.Warnings(cluster.State, named)));
        Assert.Empty(UnnamedData.Warnings(cluster.State, before));
        cluster.Do(new Operation { PutVolume = new() { Name = "shop_data", NodeId = "a", Arrival = "backup" } });
        Assert.Empty(UnnamedData.Warnings(cluster.State, named));
    }
}

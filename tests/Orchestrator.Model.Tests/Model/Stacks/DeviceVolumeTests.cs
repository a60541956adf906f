using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Tests.Model.Risks;
using Xunit;

namespace Orchestrator.Tests.Model.Stacks;

public sealed class DeviceVolumeTests
{
    [Theory]
    [InlineData("/srv/pg", 1)]
    [InlineData("/dev/sdb1", 1)]
    [InlineData("//files/pg", 0)]
    [InlineData(":/export/pg", 0)]
    public void A_local_device_gets_a_warning(string device, int warnings) =>
        Assert.Equal(warnings, DeviceVolumes.Warnings(Shop("data", device)).Count());

    [Theory]
    [InlineData("data", 1)]
    [InlineData("other", 0)]
    public void A_volume_with_files_cannot_get_a_device(string volume, int errors)
    {
        var shop = new RiskyCluster();
        shop.Apply(RiskyCluster.Db(RiskyCluster.Volume("data")));

        Assert.Equal(errors, DeviceVolumes.Errors(shop.Cluster.State, Shop(volume, "/srv/pg")).Count());
    }

    private static StackSpec Shop(string volume, string device) => Specs.Stack(
        "shop", RiskyCluster.Db(new MountSpec { Source = volume, DriverOptions = { ["device"] = device } }));
}

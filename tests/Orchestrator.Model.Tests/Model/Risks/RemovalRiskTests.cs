using Orchestrator.Model.Checks;
using Xunit;
using static Orchestrator.Tests.Model.Risks.RiskyCluster;

namespace Orchestrator.Tests.Model.Risks;

public sealed class RemovalRiskTests
{
    private readonly RiskyCluster _shop = new RiskyCluster("a");

    [Fact]
    public void Backups_protect_a_volume_but_no_path_whose_files_stay()
    {
        _shop.Apply(Db(Volume("data")), Db(Path("/srv/files"), "web"));
        Assert.Null(KindOf("shop_data"));

        _shop.Schedule("shop_data");
        _shop.Schedule("/srv/files");

        Assert.Equal(("protected-volume", null), (KindOf("shop_data"), KindOf("/srv/files")));
    }

    private string? KindOf(string name)
    {
        var volume = _shop.Cluster.State.Volumes[name];
        return RemovalChecks.Find(_shop.Cluster.State, volume, volume.Copies[0])?.Kind.Name;
    }
}

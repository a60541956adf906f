using Orchestrator.Model;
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

    [Theory, InlineData("shop_data", 1), InlineData("/srv/files", 0)]
    public void A_move_onto_former_files_is_a_risk_unless_each_move_leaves_them(string name, int risks)
    {
        _shop.Apply(Db(name == "shop_data" ? Volume("data") : Path(name)));
        _shop.Cluster.AddNode("b");
        Assert.Empty(Move(name, "a", "b"));

        Assert.Equal(risks, Move(name, "b", "a").Count(risk => risk.Remedy.Contains("orc volume keep")));
    }

    private IReadOnlyList<Risk> Move(string name, string from, string to) => _shop.Do(
        new Operation { HoldVolume = new HoldVolume { Name = name, NodeId = from, Reason = "moves", Stop = true } },
        new Operation { ReleaseVolume = new ReleaseVolume { Name = name, NodeId = from, MovedTo = to, Arrival = to } });

    private string? KindOf(string name)
    {
        var volume = _shop.Cluster.State.Volumes[name];
        return RemovalChecks.Find(_shop.Cluster.State, volume, volume.Copies[0])?.Kind.Name;
    }
}

using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Xunit;
using static Orchestrator.Tests.Model.Risks.RiskyCluster;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>A consequence has the same finding, by whichever way the change comes.</summary>
public sealed class FindingWayTests
{
    private readonly RiskyCluster _shop = new RiskyCluster("a", "b");

    [Fact]
    public void A_second_database_server_has_one_id_for_a_scale_and_an_apply()
    {
        var db = Db(new MountSpec { Source = "data", Target = "/var/lib/mysql" });
        _shop.Apply(db);

        var scaled = Assert.Single(_shop.Find(Specs.Scale("shop/db", 2)));
        var applied = Assert.Single(_shop.Find(_shop.Put("shop", new ServiceSpec(db) { Replicas = 2 })));

        Assert.Equal((FindingKind.SecondWriter, applied.Id), (scaled.Kind, scaled.Id));
    }

    [Fact]
    public void Only_canaries_are_a_refusal_for_a_scale_and_an_apply()
    {
        var canary = Specs.Service("web", 3, "two").With(spec => spec.Update = new RolloutPolicy { Canary = 1 });
        _shop.Apply(Specs.Service("web", 3, "one"));
        _shop.Apply(canary);
        Operation[] ways = [Specs.Scale("shop/web", 1), _shop.Put("shop", new ServiceSpec(canary) { Replicas = 1 })];

        Assert.All(ways, way => Assert.Equal(FindingKind.NoGoodReplica, Assert.Single(_shop.Find(way)).Kind));
    }

    [Fact]
    public void An_undo_has_the_notes_of_an_apply()
    {
        var device = new MountSpec { Source = "data", DriverOptions = { ["type"] = "none", ["device"] = "/srv/pg" } };
        _shop.Apply(Db(device));
        _shop.Apply(Db(device, image: "postgres:18"));
        var undo = new SteerRollout { ServiceId = "shop/db", Verb = RolloutVerb.RolloutUndo };

        var kinds = _shop.Find(new Operation { SteerRollout = undo }).Select(finding => finding.Kind);
        Assert.Equal([FindingKind.Volumes, FindingKind.Rollback], kinds);
    }
}

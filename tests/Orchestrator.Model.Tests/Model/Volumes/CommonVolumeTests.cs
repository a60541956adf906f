using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Risks;
using Xunit;
using static Orchestrator.Tests.Model.Risks.RiskyCluster;

namespace Orchestrator.Tests.Model.Volumes;

public sealed class CommonVolumeTests
{
    private const string Postgres = "/var/lib/postgresql/data";

    private readonly RiskyCluster _shop = new RiskyCluster("a", "b", "c");

    private int Nodes => _shop.Cluster.Live("db").Select(replica => replica.NodeId).Distinct().Count();

    [Theory, InlineData("volume"), InlineData("read-only volume"), InlineData("external volume"), InlineData("path")]
    public void The_replicas_of_a_first_apply_share_one_directory(string kind)
    {
        _shop.Apply(Three(kind));

        Assert.Equal((3, 1), (_shop.Cluster.Running("shop/db"), Nodes));
    }

    [Theory, InlineData("volume"), InlineData("path")]
    public void Further_replicas_join_the_files_without_a_question(string kind)
    {
        _shop.Apply(Three(kind).With(db => db.Replicas = 1));

        Assert.Empty(_shop.Do(Specs.Scale("shop/db", 3)));

        Assert.Equal((3, 1), (_shop.Cluster.Running("shop/db"), Nodes));
        Assert.Single(_shop.Cluster.State.Volumes.Values.Single().Copies);
    }

    [Theory]
    [InlineData("stable"), InlineData("stable path"), InlineData("placeholder"), InlineData("ephemeral")]
    [InlineData("shared"), InlineData("file server")]
    public void Replicas_with_files_of_their_own_still_spread(string kind)
    {
        _shop.Apply(Three(kind));

        Assert.Equal(3, Nodes);
        Assert.Empty(_shop.Reminders);
    }

    [Theory, InlineData(Delivery.WritableFile, false), InlineData(Delivery.WritableDirectory, true)]
    public void A_file_of_the_project_does_not_join_the_replicas_as_a_directory_does(Delivery delivery, bool joins)
    {
        var spec = Three("path").With(db => db.Container.Mounts[0].Files = new SentFiles { Delivery = delivery });

        Assert.Equal(joins, CommonVolumes.Joins(spec, "/srv/files"));
    }

    [Fact]
    public void Copies_that_are_split_keep_their_slots_and_are_named()
    {
        _shop.Apply(Three("stable path").With(db => db.MaxReplicasPerNode = 1));
        var homes = _shop.Cluster.Live("db").ToDictionary(replica => replica.Slot, replica => replica.NodeId);

        Assert.DoesNotContain(
            _shop.Find(_shop.Put("shop", Three("path").With(db => db.MaxReplicasPerNode = 1))),
            finding => finding.Kind == FindingKind.SplitData);
        _shop.Apply(Three("path"));
        _shop.Cluster.Settle(60_000);

        Assert.Equal(homes, _shop.Cluster.Live("db").ToDictionary(replica => replica.Slot, replica => replica.NodeId));
        Assert.EndsWith("the path /srv/files, which is on a, b, c", Assert.Single(_shop.Reminders).Problem);
    }

    [Fact]
    public void Files_that_have_come_to_several_nodes_get_a_slot_each()
    {
        foreach (var node in new[] { "a", "b" })
            _shop.Do(new Operation { PutVolume = new PutVolume { Name = "shop_files", NodeId = node } });

        _shop.Apply(Three("volume"));

        Assert.Equal(["a", "b"], _shop.Cluster.Live("db").Select(replica => replica.NodeId).Distinct().Order());
    }

    [Theory, InlineData("a b", 1), InlineData("a b c", 0)]
    public void A_limit_for_each_node_is_accepted_if_enough_nodes_have_files(string holders, int refusals)
    {
        foreach (var node in holders.Split(' '))
            _shop.Do(new Operation { PutVolume = new PutVolume { Name = "shop_files", NodeId = node } });

        var findings = _shop.Find(_shop.Put("shop", Three("volume").With(db => db.MaxReplicasPerNode = 1)));

        Assert.Equal(refusals, findings.Count(finding => finding.Kind == FindingKind.SplitData));
    }

    [Fact]
    public void A_limit_for_each_node_is_refused_with_advice_that_works()
    {
        var apart = Three("volume").With(db => db.MaxReplicasPerNode = 1);

        var refusal = Assert.Single(_shop.Find(_shop.Put("shop", apart)));

        Assert.Equal((FindingKind.SplitData, FindingWeight.Refusal), (refusal.Kind, refusal.Weight));
        Assert.Contains(refusal.Remedies, remedy => remedy.Contains("identity: stable", StringComparison.Ordinal));
        Assert.Empty(_shop.Apply(apart.With(db => db.StableIdentity = true)));
        Assert.Equal(3, Nodes);
    }

    [Theory]
    [InlineData("volume", Postgres, "", 0), InlineData("file server", Postgres, "", 1)]
    [InlineData("volume", "/data", "/data/pgdata", 0), InlineData("path", "/data", "/data", 0)]
    public void A_first_apply_gives_a_database_no_second_server(string kind, string target, string pgdata, int perNode)
    {
        var db = Three(kind).With(spec => spec.MaxReplicasPerNode = perNode);
        db.Container.Mounts[0].Target = target;
        db.Container.Environment["PGDATA"] = pgdata;

        Assert.Equal(FindingKind.SecondWriter, Assert.Single(_shop.Find(_shop.Put("shop", db))).Kind);
    }

    [Fact]
    public void Two_services_on_the_mount_of_PGDATA_are_two_servers()
    {
        ServiceSpec Server(string name) =>
            Db(Volume("data"), name).With(db => db.Container.Environment["PGDATA"] = "/data/pgdata");

        var finding = Assert.Single(_shop.Find(_shop.Put("shop", Server("one"), Server("two"))));

        Assert.Equal(FindingKind.SecondWriter, finding.Kind);
    }

    [Fact]
    public void The_key_for_overlap_is_a_risk_for_a_database_but_stops_no_later_release()
    {
        var db = Db(new MountSpec(Volume("data")) { Target = Postgres }).With(spec => spec.VolumeOverlap = true);

        Assert.Equal(FindingKind.SecondWriter, Assert.Single(_shop.DoAsScript(_shop.Put("shop", db))).Kind);

        Assert.Empty(_shop.Apply(db.With(spec => spec.Container.Environment["EDITION"] = "2")));
    }

    private static ServiceSpec Three(string kind) => Db(kind switch
    {
        "volume" or "stable" => Volume("files"),
        "read-only volume" => new MountSpec(Volume("files")) { ReadOnly = true },
        "external volume" => new MountSpec(Volume("files")) { External = true },
        "ephemeral" => new MountSpec(Volume("files")) { Ephemeral = true },
        "file server" => new MountSpec(Volume("files")) { DriverOptions = { ["type"] = "nfs", ["device"] = ":/a" } },
        "placeholder" => Path("/srv/files/{{.Task.Slot}}"),
        "shared" => new MountSpec(Path("/srv/files")) { Shared = true },
        _ => Path("/srv/files"),
    }).With(db => (db.Replicas, db.StableIdentity) = (3, kind.StartsWith("stable", StringComparison.Ordinal)));
}

using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Xunit;
using static Orchestrator.Tests.Model.Risks.RiskyCluster;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>Data gets a second writer from another stack, or writers without common locks, only on purpose.</summary>
public sealed class WriterRiskTests
{
    private readonly RiskyCluster _shop = new RiskyCluster("a", "b");

    [Theory]
    [InlineData("/srv/db", 1)]
    [InlineData("/srv/db/part", 1)]
    [InlineData("/srv", 1)]
    [InlineData("/srv/db2", 0)]
    public void A_path_of_another_stack_is_a_risk_until_it_is_shared(string path, int risks)
    {
        _shop.Apply(Db(Path("/srv/db")));

        Assert.Equal(risks, _shop.Do(_shop.Put("store", Db(Path(path)))).Count(r => r.Kind == RiskKind.SecondWriter));
        Assert.Empty(_shop.Do(_shop.Put("store", Db(Path(path), image: "postgres:18"))));
    }

    [Fact]
    public void A_stack_counts_before_its_replica_is_placed()
    {
        _shop.Cluster.Do(_shop.Put("shop", Db(Path("/srv/db"))));

        Assert.Single(_shop.Examine(_shop.Put("store", Db(Path("/srv/db")))));
    }

    [Fact]
    public void Readers_other_nodes_and_declared_sharing_are_no_risk()
    {
        _shop.Apply(Db(Path("/srv/db")).With(spec => spec.Constraints.Add("node.hostname==a")));
        ServiceSpec[] harmless =
        [
            Db(new(Path("/srv/db")) { ReadOnly = true }), Db(new(Path("/srv/db")) { Shared = true }),
            Db(Path("/srv/db")).With(spec => spec.VolumeOverlap = true),
            Db(Path("/srv/db")).With(spec => spec.Constraints.Add("node.hostname==b")),
        ];

        Assert.All(harmless, spec => Assert.Empty(_shop.Examine(_shop.Put("store", spec))));
    }

    [Theory]
    [InlineData("db", false, 1)]
    [InlineData("db", true, 0)]
    [InlineData("backup", false, 0)]
    public void A_volume_with_a_fixed_name_is_a_risk_only_for_a_twin(string service, bool isExternal, int risks)
    {
        _shop.Apply(Db(new MountSpec { Source = "data", VolumeId = "common" }));
        var mount = isExternal ? new MountSpec { Source = "common", External = true }
            : new MountSpec { Source = "data", VolumeId = "common" };

        Assert.Equal(risks, _shop.Examine(_shop.Put("store", Db(mount, service))).Count);
    }

    [Fact]
    public void A_stack_that_was_removed_may_share_its_path_again()
    {
        _shop.Apply(Db(Path("/srv/media"), "player"));
        _shop.Do(_shop.Put("store", Db(Path("/srv/media"), "loader")));
        _shop.Do(new Operation { RemoveStack = new() { Name = "store" } });

        Assert.Empty(_shop.Examine(_shop.Put("store", Db(Path("/srv/media"), "loader"))));
    }

    [Theory]
    [InlineData("/srv/app/uploads", 1)]
    [InlineData("/srv/other", 0)]
    public void A_demand_for_a_sandbox_must_not_break_the_locks_of_shared_files(string path, int risks)
    {
        _shop.Apply(Db(Path("/srv/app")));
        _shop.Do(_shop.Put("store", Db(Path(path), "worker")));
        var demand = new UpdatePolicyRequest { Stack = "shop", Demands = new() { Isolation = Isolation.Sandbox } };

        var found = _shop.Examine(new Operation { ChangeAccounts = new() { UpdatePolicy = demand } });

        Assert.Equal(risks, found.Count(risk => risk.Kind == RiskKind.SharedLocks));
    }

    [Theory]
    [InlineData("/var/lib/postgresql/data", false, 1)]
    [InlineData("/var/lib/postgresql/data", true, 0)]
    [InlineData("/srv/uploads", false, 0)]
    public void A_second_server_on_the_files_of_a_database_is_a_risk(string target, bool isStable, int risks)
    {
        var db = Db(new MountSpec { Source = "data", Target = target }).With(spec => spec.StableIdentity = isStable);
        _shop.Apply(db);

        var findings = _shop.Find(_shop.Put("shop", new ServiceSpec(db) { Replicas = 2 }));

        Assert.Equal(risks, findings.Count(finding => finding.Weight == FindingWeight.Risk));
    }

    [Theory, InlineData("postgres", 1), InlineData("--max_connections=9", 1), InlineData("pg_basebackup", 0)]
    public void A_second_service_with_the_same_database_server_is_a_risk(string command, int risks)
    {
        var db = Db(new MountSpec { Source = "data", Target = "/var/lib/postgresql/data" });
        var renamed = new ServiceSpec(db) { Name = "postgres" }.With(spec => spec.Container.Command.Add(command));
        _shop.Apply(db);

        Assert.Equal(risks, _shop.Apply(db, renamed).Count);
    }

    [Theory, InlineData("postgres:17", 1), InlineData("restic", 0)]
    public void An_external_volume_gets_no_second_database_server(string image, int risks)
    {
        var (shop, files) = (new RiskyCluster(), new MountSpec { Source = "data", Target = "/var/lib/postgresql" });
        shop.Apply(RiskyCluster.Db(files));
        var second = RiskyCluster.Db(new MountSpec(files) { Source = "shop_data", External = true }, "pg", image);

        Assert.Equal(risks, shop.Do(shop.Put("other", second)).Count);
    }

    [Theory]
    [InlineData("/var/lib/postgresql/data", "/var/lib/postgresql/archive", 0)]
    [InlineData("/var/lib/postgresql", "/var/lib/postgresql/archive", 0)]
    [InlineData("/var/lib/postgresql/archive", "/var/lib/postgresql/data", 1)]
    [InlineData("/var/lib/postgresql", "/var/lib/postgresql/data", 1)]
    [InlineData("/backups", "/var/lib/postgresql/files", 1)]
    public void Servers_with_data_of_their_own_may_share_an_archive(string own, string shared, int risks)
    {
        ServiceSpec Server(string name) => Db(new MountSpec { Source = name, Target = own }, name)
            .With(spec => spec.Container.Mounts.Add(new MountSpec { Source = "common", Target = shared }));

        Assert.Equal(risks, _shop.Apply(Server("primary"), Server("standby")).Count);
    }

    [Fact]
    public void Autoscaling_of_a_database_is_a_risk()
    {
        var db = Db(new MountSpec { Source = "data", Target = "/var/lib/mysql" });
        db.Reservations = new Resources { NanoCpus = 100_000_000 };
        _shop.Apply(db);

        Assert.Single(_shop.Apply(new ServiceSpec(db) { Autoscale = new() { Min = 1, Max = 3, CpuPercent = 70 } }));
    }
}

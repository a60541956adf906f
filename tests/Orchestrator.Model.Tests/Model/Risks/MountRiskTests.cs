using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Xunit;
using static Orchestrator.Tests.Model.Risks.RiskyCluster;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>A change that gives a mount other data has a risk, and a harmless one has none.</summary>
public sealed class MountRiskTests
{
    private static readonly Dictionary<string, Func<ServiceSpec>> s_specs = new()
    {
        ["volume"] = () => Db(Volume("data")),
        ["other volume"] = () => Db(Volume("files")),
        ["other name"] = () => Db(new() { Source = "data", VolumeId = "trial_data" }),
        ["other target"] = () => Db(new() { Source = "data", Target = "/var/lib/db" }),
        ["all other"] = () => Db(new() { Source = "files", Target = "/var/lib/db" }),
        ["read-only"] = () => Db(new() { Source = "data", ReadOnly = true }),
        ["subpath"] = () => Db(new() { Source = "data", Subpath = "17" }),
        ["nfs"] = () => Db(new() { Source = "data", DriverOptions = { ["type"] = "nfs", ["device"] = ":/db" } }),
        ["other nfs"] = () => Db(new() { Source = "data", DriverOptions = { ["type"] = "nfs", ["device"] = ":/b" } }),
        ["path"] = () => Db(Path("/home/ann/shop/data")),
        ["part"] = () => Db(Path("/home/ann/shop/data/17")),
        ["part in place"] = () => Db(new(Path("/home/ann/shop/data/17")) { Target = "/data/17" }),
        ["other path"] = () => Db(Path("/builds/shop/data")),
        ["path with space"] = () => Db(Path("/mnt/TV Shows")),
        ["unnamed"] = () => Unnamed(),
        ["renamed unnamed"] = () => Unnamed("sql"),
        ["renamed"] = () => Db(Volume("data"), "sql", "postgres:18"),
        ["all renamed"] = () => Db(Volume("files"), "sql", "postgres:18"),
        ["all renamed and moved"] = () => Db(new() { Source = "files", Target = "/pg" }, "sql", "postgres:18"),
        ["other program"] = () => Db(new() { Source = "files", Target = "/cache" }, "cache", "redis"),
        ["inner volume"] = () => Db(Volume("data")).With(spec => spec.Container.UnnamedVolumes.Add("/data/pg")),
        ["17"] = () => Db(new() { Source = "data", Target = "/pg/data" }),
        ["18"] = () => Db(new() { Source = "data", Target = "/pg" }),
        ["18 with the old mount"] = () =>
            Db(new() { Source = "data", Target = "/pg/data" }).With(spec => spec.Container.UnnamedVolumes.Add("/pg")),
        ["database"] = () => Db(new() { Source = "data", Target = "/var/lib/mysql" }),
        ["other database"] = () => Db(new() { Source = "files", Target = "/var/lib/mysql" }),
        ["nothing"] = () => Specs.Service("db"),
    };

    private readonly RiskyCluster _shop = new RiskyCluster();

    [Theory]
    [InlineData("volume", "other volume", "volume shop_data on a, because it would mount volume shop_files")]
    [InlineData("volume", "other name", "would mount volume trial_data")]
    [InlineData("volume", "all other", "would mount volume shop_files")]
    [InlineData("volume", "subpath", "with subpath 17")]
    [InlineData("volume", "nfs", "from :/db")]
    [InlineData("nfs", "other nfs", "from :/b")]
    [InlineData("volume", "path", "would mount the path /home/ann/shop/data")]
    [InlineData("volume", "nothing", "mount it again")]
    [InlineData("17", "18", "would keep its data in /pg, where")]
    [InlineData("17", "18 with the old mount", "would keep its data in /pg, where")]
    [InlineData("volume", "inner volume", "would no longer see its files in /data/pg")]
    [InlineData("volume", "all renamed", "service sql would not get the data of shop/db")]
    [InlineData("volume", "all renamed and moved", "service sql would not get the data of shop/db")]
    [InlineData("path", "other path", "its data in the path /home/ann/shop/data on a")]
    [InlineData("path", "path with space", "rename /home/ann/shop/data '/mnt/TV Shows' --stop")]
    [InlineData("path", "part", "the files stay where they are")]
    [InlineData("unnamed", "volume", "its data in volume shop_db.1.data-")]
    [InlineData("unnamed", "renamed unnamed", "the data of shop/db in volume shop_db.1.data-")]
    public void A_change_that_hides_data_has_one_risk_once(string before, string after, string words)
    {
        Assert.Empty(_shop.Apply(s_specs[before]()));

        var risk = Assert.Single(_shop.Apply(s_specs[after]()));

        Assert.Equal(RiskKind.OtherData, risk.Kind);
        Assert.Contains(words, $"{risk.Problem}; {risk.Remedy}", StringComparison.Ordinal);
        Assert.Empty(_shop.Apply(s_specs[after]().With(spec => spec.Container.Environment["LEVEL"] = "debug")));
    }

    [Theory]
    [InlineData("volume", "other target")]
    [InlineData("volume", "read-only")]
    [InlineData("read-only", "other volume")]
    [InlineData("volume", "renamed")]
    [InlineData("volume", "other program")]
    [InlineData("path", "part in place")]
    [InlineData("nothing", "volume")]
    public void A_harmless_change_has_none(string before, string after)
    {
        _shop.Apply(s_specs[before]());

        Assert.Empty(_shop.Apply(s_specs[after]()));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Empty_data_is_no_risk(bool isEmpty, int risks)
    {
        _shop.Apply(s_specs["volume"]());
        _shop.Facts = new ChangeFacts { Survey = (_, _) => new DataSurvey { IsEmpty = isEmpty } };

        Assert.Equal(risks, _shop.Apply(s_specs["other volume"]()).Count);
    }

    [Theory]
    [InlineData("path", "other path", "project-files")]
    [InlineData("volume", "other volume", "project-files")]
    [InlineData("database", "other database", "other-data")]
    public void Files_that_nothing_has_changed_are_no_data(string before, string after, string kind)
    {
        _shop.Apply(s_specs[before]());
        _shop.Facts = new ChangeFacts { Survey = (_, _) => new DataSurvey { IsUnchanged = true } };

        Assert.Equal(kind, Assert.Single(_shop.Find(_shop.Put("shop", s_specs[after]()))).Kind.Name);
    }

    [Fact]
    public void A_risk_keeps_its_id_and_another_one_has_another()
    {
        _shop.Apply(s_specs["volume"]());
        string IdOf(string spec) => _shop.Examine(_shop.Put("shop", s_specs[spec]())).Single().Id;
        var first = IdOf("other volume");

        _shop.Apply(s_specs["volume"]().With(spec => spec.Container.Image = "postgres:18"));

        Assert.Equal(first, IdOf("other volume"));
        Assert.NotEqual(first, IdOf("other name"));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_copy_by_hand_counts_only_if_nothing_has_written_since(bool stopsFirst, int risks)
    {
        _shop.Apply(s_specs["volume"]());
        if (stopsFirst)
            _shop.Do(Specs.Scale("shop/db", 0));
        _shop.Do(new Operation { PutVolume = new() { Name = "shop_files", NodeId = "a", Arrival = "backup" } });
        _shop.Do(Specs.Scale("shop/db", 0));

        Assert.Equal(risks, _shop.Apply(s_specs["other volume"]()).Count);
    }

    [Theory]
    [InlineData("other path", 1)]
    [InlineData("path", 0)]
    public void The_data_of_a_removed_stack_counts_too(string after, int risks)
    {
        _shop.Apply(s_specs["other path"]());
        _shop.Apply(s_specs["path"]());
        _shop.Do(new Operation { RemoveStack = new() { Name = "shop" } });

        Assert.Equal(risks, _shop.Apply(s_specs[after]()).Count);
    }

    [Theory]
    [InlineData("other volume", 1)]
    [InlineData("nothing", 0)]
    public void An_undo_must_not_return_to_older_files(string earlier, int risks)
    {
        _shop.Apply(s_specs[earlier]());
        _shop.Apply(s_specs["volume"]());
        var undo = new SteerRollout { ServiceId = "shop/db", Verb = RolloutVerb.RolloutUndo };

        var found = _shop.Examine(new Operation { SteerRollout = undo });
        Assert.Equal(risks, found.Count(r => r.Kind == RiskKind.OtherData));
    }

    [Fact]
    public void The_cluster_does_not_roll_back_to_older_files_by_itself()
    {
        var cluster = _shop.Cluster;
        _shop.Apply(s_specs["volume"]());
        cluster.Skip(60_000);
        _shop.Apply(s_specs["other volume"]().With(spec => spec.Update = new RolloutPolicy
        {
            FailureAction = FailureAction.Rollback, MonitorMs = 600_000,
        }));

        cluster.End(cluster.Live("db").Single(), 1);
        cluster.Settle();

        var rollout = cluster.State.Services["shop/db"].Rollout;
        Assert.Equal(RolloutState.RolloutPaused, rollout.State);
        Assert.Contains("not rolled back: service db would no longer see", rollout.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_volume_without_the_backups_of_its_predecessor_is_a_risk_even_if_it_is_empty()
    {
        _shop.Apply(s_specs["volume"]());
        _shop.Schedule("shop_data");
        _shop.Facts = new ChangeFacts { Survey = (_, _) => new DataSurvey { IsEmpty = true } };

        Assert.Equal(RiskKind.NoBackups, Assert.Single(_shop.Apply(s_specs["other volume"]())).Kind);
    }

    [Theory]
    [InlineData("path", "other path")]
    [InlineData("volume", "other volume")]
    public void Restored_servers_do_not_return_a_service_to_its_earlier_data(string before, string after)
    {
        _shop.Apply(s_specs[before]());
        var backup = _shop.Cluster.State;
        _shop.Apply(s_specs[after]());
        var running = _shop.Cluster.Live("db").Single().Id;

        _shop.Cluster.Restore(backup);
        _shop.Cluster.Settle(5000);

        Assert.Equal(running, _shop.Cluster.Live("db").Single().Id);
        Assert.Empty(_shop.Apply(s_specs[after]()));
        _shop.Cluster.Settle(5000);
        Assert.False(_shop.Cluster.State.Services["shop/db"].IsUnderWay());
    }

    [Fact]
    public void Renaming_the_service_that_runs_the_commands_of_a_backup_is_a_risk()
    {
        _shop.Apply(s_specs["volume"]());
        _shop.Schedule("shop_data");
        var plain = _shop.Cluster.State.Cluster!.VolumeSchedules[0];
        var withDump = new VolumeSchedule(plain) { Service = "db", Before = { "dump" } };
        _shop.Cluster.Do(new Operation { PutVolumeSchedule = withDump });

        Assert.Equal(RiskKind.NoBackups, Assert.Single(_shop.Apply(s_specs["renamed"]())).Kind);
    }
}

using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Tests.Model.Risks;
using Xunit;
using static Orchestrator.Tests.Model.Backups.BackedUpCluster;

namespace Orchestrator.Tests.Model.Backups;

public sealed class SavedDataTests
{
    private readonly BackedUpCluster _cluster = new BackedUpCluster();

    [Fact]
    public void Volumes_that_a_chain_of_writers_connects_are_one_group()
    {
        var readOnly = new MountSpec { Source = "own", ReadOnly = true };
        _cluster.Apply(
            "shop", Service("db", Volume("data"), Volume("log")), Service("ship", Volume("log"), Volume("archive")),
            Service("web", Volume("own")), Service("view", readOnly, Volume("data")));

        Assert.Equal(["shop_archive", "shop_data", "shop_log"], _cluster.GroupOf("shop_data"));
        Assert.Equal(["shop_own"], _cluster.GroupOf("shop_own"));
    }

    [Fact]
    public void A_later_stack_is_covered_and_a_second_look_changes_nothing()
    {
        _cluster.Apply("shop", Service("db", Volume("data")));
        _cluster.Apply("blog", Service("db", Volume("data"), RiskyCluster.Path("/srv/blog")));

        Assert.Equal(["/srv/blog@a", "blog_data@a", "shop_data@a"], _cluster.Schedules);
        Assert.Empty(CoveringSchedules.Changes(_cluster.State, new Secret { Version = "1" }, _cluster.Cluster.NowMs));
    }

    [Fact]
    public void A_new_password_reaches_each_schedule_of_the_cluster()
    {
        _cluster.Apply("shop", Service("db", Volume("data"), Volume("log")));

        var changes = CoveringSchedules.Changes(_cluster.State, new Secret { Version = "2" }, _cluster.Cluster.NowMs);

        Assert.Equal(["2", "2"], changes.Select(change => change.PutVolumeSchedule.Secrets.Version));
    }

    [Fact]
    public void A_path_within_another_one_is_saved_with_that()
    {
        _cluster.Apply("shop", Service("db", RiskyCluster.Path("/srv/shop"), RiskyCluster.Path("/srv/shop/log")));

        Assert.Equal(["/srv/shop@a"], _cluster.Schedules);
    }

    [Fact]
    public void Data_that_is_left_out_loses_its_schedule_and_is_named()
    {
        _cluster.Apply("shop", Service("db", RiskyCluster.Path("/srv/cache"), Volume("data")));
        var leftOut = new MountSpec(RiskyCluster.Path("/srv/cache")) { NoBackup = true };
        _cluster.Apply("shop", Service("db", leftOut, Volume("data")));

        Assert.Equal(["shop_data@a"], _cluster.Schedules);
        Assert.Equal(BackupGap.LeftOut, DataBackups.Of(_cluster.State).Single(data => data.Name == "/srv/cache").Gap);
        Assert.Empty(_cluster.Saved.ApartFrom(_cluster.Data("shop_data").Schedule!));
    }

    [Theory]
    [InlineData("volume", "shop_data", BackupGap.None)]
    [InlineData("external", "common", BackupGap.None)]
    [InlineData("path", "/srv/data", BackupGap.None)]
    [InlineData("bound", "/srv/data", BackupGap.None)]
    [InlineData("shared", "/srv/data", BackupGap.None)]
    [InlineData("nfs", "shop_data", BackupGap.None)]
    [InlineData("device", "shop_data", BackupGap.None)]
    [InlineData("ephemeral", "shop_data", BackupGap.Ephemeral)]
    [InlineData("placeholder", "/srv/{{.Node.Hostname}}", BackupGap.Placeholder)]
    public void All_data_that_a_service_writes_has_one_row(string kind, string name, BackupGap gap)
    {
        _cluster.Apply("shop", Service("db", KindsOfData.MountOf(kind)));

        var row = Assert.Single(DataBackups.Of(_cluster.State), data => data.Kind == SavedKind.Volume);

        Assert.Equal((name, gap), (row.Name, row.Gap));
    }

    [Fact]
    public void A_path_on_a_file_server_has_one_schedule_for_all_nodes()
    {
        _cluster.Apply("shop", Service("db", KindsOfData.MountOf("path")));
        var found = new SetPathKind { Name = "/srv/data", NodeId = "a", Kind = PathKind.PathShared };

        _cluster.Cluster.Do(new Operation { SetPathKind = found });

        _cluster.Cover();
        Assert.Equal(BackupGap.None, DataBackups.Of(_cluster.State).Single(data => data.Name == "/srv/data").Gap);
        Assert.Equal("/srv/data", VolumeSchedules.NameOf(_cluster.Data("/srv/data").Schedule!));
    }

    [Fact]
    public void The_schedule_of_a_user_decides_for_all_volumes_of_its_service()
    {
        _cluster.Apply("shop", Service("db", Volume("data"), Volume("log")));
        _cluster.Schedule("shop_data");
        _cluster.Cover();

        Assert.Equal(["shop_data", "shop_log@a"], _cluster.Schedules);
        Assert.Equal(["shop_data", "shop_log"], _cluster.GroupOf("shop_data"));
        Assert.Equal("0 2 * * *", _cluster.Data("shop_log").Schedule!.Record.Plan.Schedule);
    }

    [Fact]
    public void Without_a_plan_for_everything_the_other_volume_of_a_service_is_named()
    {
        _cluster.Plan(new BackupPlan());
        _cluster.Apply("shop", Service("db", Volume("data"), Volume("log")));
        _cluster.Schedule("shop_data");

        var apart = _cluster.Saved.ApartFrom(_cluster.Data("shop_data").Schedule!);

        Assert.Equal("shop_log", Assert.Single(apart).Name);
        Assert.Equal(BackupGap.Unscheduled, DataBackups.Of(_cluster.State).Single(d => d.Name == "shop_log").Gap);
    }

    [Fact]
    public void Unused_data_gets_one_backup_after_each_use()
    {
        bool Rests() => _cluster.Saved.Rests(_cluster.Data("shop_data").Schedule!);
        _cluster.Apply("shop", Service("db", Volume("data")));
        _cluster.Report("", "shop_data");

        _cluster.Apply("shop", Service("web"));
        Assert.False(Rests());
        _cluster.Report("", "shop_data");
        Assert.True(Rests());
        _cluster.Apply("shop", Service("db", Volume("data")));
        _cluster.Apply("shop", Service("web"));

        Assert.False(Rests());
    }

    [Fact]
    public void Data_that_was_left_out_gets_no_backup_when_its_service_is_gone()
    {
        _cluster.Apply("shop", Service("db", new MountSpec(Volume("films")) { NoBackup = true }));

        _cluster.Apply("shop", Service("web"));

        Assert.Empty(_cluster.Schedules);
    }

    [Fact]
    public void The_failure_of_a_schedule_that_rests_is_not_shown()
    {
        _cluster.Apply("shop", Service("db", Volume("data")));
        _cluster.Report("", "shop_data");
        _cluster.Report("the node is away", "shop_data");

        _cluster.Apply("shop", Service("db", new MountSpec(Volume("data")) { NoBackup = true }));

        Assert.Equal("", DataBackups.Of(_cluster.State).Single(data => data.Name == "shop_data").Error);
    }

    [Theory]
    [InlineData("@daily", 6 * 24, "", false)]
    [InlineData("@daily", 7 * 24, "", true)]
    [InlineData("@hourly", 7, "", true)]
    [InlineData("@monthly", 7 * 24, "", true)]
    [InlineData("@daily", 1, "damaged", true)]
    public void Stored_data_is_read_after_seven_backups_or_days(string times, int hours, string error, bool isDue)
    {
        var record = new BackupRecord
        {
            Plan = new BackupPlan { Schedule = times }, Checked = new ClusterBackupReport { Error = error },
        };

        Assert.Equal(isDue, BackupTimes.IsCheckDue(record, hours * 3_600_000L));
    }

    [Fact]
    public void A_directory_that_was_moved_in_is_saved_although_services_only_read_it()
    {
        _cluster.Cluster.Do(new Operation { PutVolume = new PutVolume { Name = "/srv/site", NodeId = "a" } });

        _cluster.Apply("shop", Service("web", new MountSpec(RiskyCluster.Path("/srv/site")) { ReadOnly = true }));

        Assert.Equal(["/srv/site@a"], _cluster.Schedules);
    }

    [Fact]
    public void Only_a_replica_that_starts_and_writes_is_a_new_writer()
    {
        var (db, web) = (Service("db", Volume("data")), Service("web", Volume("own")));
        _cluster.Apply("shop", db, web);
        var earlier = _cluster.State;

        _cluster.Apply(
            "shop", db, web, Service("ship", Volume("data"), new MountSpec { Source = "own", ReadOnly = true }));

        Assert.True(_cluster.Saved.HasNewWriter(_cluster.Data("shop_data").Schedule!, earlier));
        Assert.False(_cluster.Saved.HasNewWriter(_cluster.Data("shop_own").Schedule!, earlier));
    }

    [Fact]
    public void The_backups_of_data_that_is_left_out_can_still_be_restored()
    {
        _cluster.Apply("shop", Service("db", RiskyCluster.Path("/srv/db")));
        var report = new ClusterBackupReport { AtMs = _cluster.Cluster.NowMs, Name = "one", Bytes = 1 };
        _cluster.Cluster.Do(VolumeSchedules.Report(_cluster.Data("/srv/db").Schedule!, report));

        _cluster.Apply("shop", Service("db", new MountSpec(RiskyCluster.Path("/srv/db")) { NoBackup = true }));

        Assert.Equal(["/srv/db@a"], _cluster.Schedules);
        Assert.True(_cluster.Saved.Rests(_cluster.Data("/srv/db").Schedule!));
    }
}

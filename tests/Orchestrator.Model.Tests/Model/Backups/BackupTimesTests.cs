using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Doctor;
using Xunit;

namespace Orchestrator.Tests.Model.Backups;

public sealed class BackupTimesTests
{
    private const long HourMs = 3_600_000, DayMs = 24 * HourMs, StartMs = 1000 * DayMs;

    private readonly BackupRecord _record = new()
    {
        Plan = new() { Schedule = "@daily", Keep = 3, Place = "/mnt/backups" },
        Done = new() { AtMs = StartMs + HourMs },
    };

    [Fact]
    public void The_next_backup_follows_the_schedule()
    {
        Assert.Equal(StartMs + DayMs, BackupTimes.NextMs(_record));
        _record.Plan = null;
        Assert.Null(BackupTimes.NextMs(_record));
    }

    [Fact]
    public void A_failed_backup_is_repeated_soon()
    {
        _record.Failed = new() { AtMs = StartMs + DayMs, Error = "full" };
        Assert.Equal(StartMs + DayMs + 600_000, BackupTimes.NextMs(_record));
    }

    [Theory]
    [InlineData("@sometimes", 3, "schedule")]
    [InlineData("@every 10s", 3, "the shortest")]
    [InlineData("@daily", 0, "keep is 0")]
    public void A_wrong_plan_is_refused(string schedule, int keep, string error)
    {
        var plan = new BackupPlan { Schedule = schedule, Keep = keep, Place = "/mnt" };
        Assert.Contains(error, BackupTimes.Error(plan), StringComparison.Ordinal);
    }

    [Fact]
    public void A_day_that_never_comes_is_refused_but_a_stored_one_opens()
    {
        var plan = new BackupPlan { Schedule = "0 0 31 2 *", Keep = 3, Place = "/mnt" };

        Assert.Contains("never comes", BackupTimes.ErrorOfNew(plan), StringComparison.Ordinal);
        Assert.Null(BackupTimes.Error(plan));
    }

    [Fact]
    public void Doctor_names_a_failed_an_overdue_and_a_missing_backup()
    {
        Assert.Empty(Problems(StartMs + DayMs));
        Assert.Contains("overdue", Assert.Single(Problems(StartMs + (2 * DayMs))), StringComparison.Ordinal);
        _record.Failed = new() { AtMs = StartMs + DayMs, Error = "disk full" };
        Assert.Contains("disk full", Assert.Single(Problems(StartMs + DayMs)), StringComparison.Ordinal);
        (_record.Plan, _record.Done, _record.Failed) = (null, null, null);
        Assert.Empty(Problems(StartMs + HourMs));
        Assert.Contains("no backup", Assert.Single(Problems(StartMs + (2 * DayMs))), StringComparison.Ordinal);
    }

    [Fact]
    public void Doctor_names_a_volume_whose_backup_is_overdue_or_has_failed()
    {
        var volume = Volume("data", StartMs - (3 * DayMs));
        Assert.Contains("volume data is overdue", Assert.Single(Problems(StartMs + DayMs, volume: volume)));
        volume.TimeoutMs = 3 * DayMs;
        Assert.Empty(Problems(StartMs + DayMs, volume: volume));
        volume.Record.Failed = new() { AtMs = StartMs, Error = "disk full" };
        Assert.Contains("volume data failed: disk full", Assert.Single(Problems(StartMs + DayMs, volume: volume)));
    }

    [Fact]
    public void The_volume_that_has_waited_longest_is_backed_up_first()
    {
        var cluster = new Cluster
        {
            VolumeSchedules = { Volume("a", StartMs - DayMs), Volume("b", StartMs), Volume("c", DayMs) },
        };
        Assert.Equal(["c", "a"], VolumeSchedules.Due(cluster, StartMs + HourMs).Select(s => s.Volume));
    }

    [Fact]
    public void A_failed_backup_that_stops_replicas_waits_for_its_next_time()
    {
        var volume = Volume("data", StartMs - DayMs);
        volume.Record.Failed = new() { AtMs = StartMs, Error = "disk full" };
        Assert.Equal(StartMs + 600_000, VolumeSchedules.NextMs(volume));
        volume.Stop = true;
        Assert.Equal(StartMs + DayMs, VolumeSchedules.NextMs(volume));
    }

    [Fact]
    public void A_backup_with_an_old_CA_is_reported_and_repeated_at_once()
    {
        _record.HasOldAuthority = true;
        Assert.Equal(0, BackupTimes.NextMs(_record));
        Assert.Contains("the CA has changed", Assert.Single(Problems(StartMs + HourMs)));
    }

    [Fact]
    public void Incremental_backups_need_the_fourth_level()
    {
        var volume = new VolumeSchedule(Volume("data", StartMs)) { Incremental = true };
        Assert.Contains("--incremental", VolumeSchedules.Error(volume, new Cluster { FormatLevel = 3 }));
        Assert.Null(VolumeSchedules.Error(volume, new Cluster { FormatLevel = 4 }));
    }

    [Theory]
    [InlineData(true, "bare")]
    [InlineData(false, null)]
    public void Doctor_names_a_server_without_restic_if_a_schedule_needs_it(bool isIncremental, string? named)
    {
        var cluster = new Cluster { VolumeSchedules = { new VolumeSchedule { Incremental = isIncremental } } };
        ExaminedServer[] servers =
        [
            new ExaminedServer(new ServerMember { Hostname = "good" }, new ServerFacts(), null),
            new ExaminedServer(new ServerMember { Hostname = "bare" }, new ServerFacts { LacksRestic = true }, null),
            new ExaminedServer(new ServerMember { Hostname = "silent" }, null, null),
        ];
        Assert.Equal(named, BackupChecks.OfServers(cluster, servers).SingleOrDefault()?.Machine);
    }

    private VolumeSchedule Volume(string name, long doneMs) =>
        new()
        {
            Volume = name, TimeoutMs = HourMs, Record = new() { Plan = _record.Plan, Done = new() { AtMs = doneMs } },
        };

    private IEnumerable<string> Problems(long nowMs, VolumeSchedule? volume = null)
    {
        var cluster = new FakeCluster();
        cluster.Do(new Operation
        {
            PutCluster = new() { Id = "c", FormatLevel = FormatLevel.Newest, CreatedMs = StartMs, Backups = _record },
        });
        if (volume is not null)
            cluster.Do(new Operation { PutVolumeSchedule = volume });
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web"))));
        return BackupChecks.Of(cluster.State, nowMs).Select(f => f.Problem);
    }
}

using Grpc.Core;
using Orchestrator.Control.Backups;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Tests.Control.Volumes;
using Orchestrator.Tests.Model;
using Xunit;
using static Orchestrator.Tests.Control.Volumes.StandbyCluster;

namespace Orchestrator.Tests.Control.Backups;

[AfterGate]
public sealed class KeptPeriodsTests : IDisposable
{
    private readonly SavedPair _pair = new SavedPair();

    private BackupPlan Plan =>
        new BackupPlan { Place = _pair.Place.Path, Schedule = "@yearly", Keep = 1, Everything = true };

    public void Dispose() => _pair.Dispose();

    [Fact]
    public async Task The_months_of_the_cluster_and_its_volumes_stay_until_a_user_writes_zero()
    {
        await using var cluster = await StartShopAsync();
        await ScheduleAsync(cluster, new BackupPlan(Plan) { KeepMonthly = 3 });
        var (ends, others) = (Plant(cluster, 30, 58), Plant(cluster, 29, 57));

        var record = await ScheduleAsync(cluster, Plan);

        Assert.Equal((3, false), (record.Plan.KeepMonthly, record.Plan.HasKeepWeekly));
        Assert.Equal(6, ends.Count(File.Exists));
        Assert.DoesNotContain(others, File.Exists);
        Assert.False((await ScheduleAsync(cluster, new BackupPlan(Plan) { KeepMonthly = 0 })).Plan.HasKeepMonthly);
        Assert.DoesNotContain(ends, File.Exists);
    }

    [Fact]
    public async Task The_schedule_of_a_volume_continues_the_months_and_holds_them_for_its_stack()
    {
        await using var cluster = await StartShopAsync();
        await ScheduleAsync(cluster, new BackupPlan(Plan) { KeepMonthly = 2 });
        var ends = Plant(cluster, 30);

        Assert.Equal(2, (await ScheduleAsync(cluster, Data, Plan)).Record.Plan.KeepMonthly);
        await ScheduleAsync(cluster, Log, new BackupPlan(Plan) { KeepMonthly = 0 });

        Assert.Equal(3, ends.Count(File.Exists));
    }

    [Theory, InlineData(-1), InlineData(KeptPeriods.MaxPeriods + 1)]
    public async Task A_wrong_number_is_refused_before_a_backup(int weeks)
    {
        await using var cluster = await StartShopAsync();
        var plan = new BackupPlan(Plan) { KeepWeekly = weeks };

        var ofCluster = await Assert.ThrowsAsync<RpcException>(() => ScheduleAsync(cluster, plan));
        var ofVolume = await Assert.ThrowsAsync<RpcException>(() => ScheduleAsync(cluster, Data, plan));

        Assert.All([ofCluster, ofVolume], each => Assert.StartsWith($"--keep-weekly is {weeks};", each.Status.Detail));
        Assert.Empty(_pair.Place.Files);
    }

    [Theory]
    [InlineData(0, 0, "https://s3.test", null), InlineData(1, 0, "", "--keep-weekly")]
    [InlineData(0, 1, "", "--keep-monthly"), InlineData(0, 0, "https://{bucket}.s3.test", "{bucket}")]
    public void An_earlier_server_prevents_the_new_settings(int weeks, int months, string endpoint, string? refused)
    {
        var plan = new BackupPlan { KeepWeekly = weeks, KeepMonthly = months, Endpoint = endpoint };
        KeptPeriods.Inherit(plan, null);

        Assert.Equal(refused, PlanLevel.Error(plan, new Cluster { FormatLevel = 7 })?.Split(' ')[0]);
        Assert.Null(PlanLevel.Error(plan, new Cluster { FormatLevel = FormatLevel.Eighth }));
    }

    private static async Task<StandbyCluster> StartShopAsync()
    {
        var cluster = await StartAloneAsync();
        await cluster.JoinAsync("a");
        var shop = Specs.Stack("shop", Specs.Service("db").Mount("data"), Specs.Service("web").Mount("log"));
        await cluster.DoAsync(Specs.Put(shop.WithItsVolumes()));
        await Wait.UntilAsync(() => new SavedData(cluster.State).Copies.Count == 2);
        return cluster;
    }

    private static async Task<BackupRecord> ScheduleAsync(StandbyCluster cluster, BackupPlan plan) =>
        await cluster.Api.ScheduleBackupsAsync(
            new ScheduleBackupsRequest { Plan = plan, Password = "correct horse" }, cancellationToken: Stop);

    private static async Task<VolumeSchedule> ScheduleAsync(StandbyCluster cluster, string volume, BackupPlan plan)
    {
        var own = new VolumeSchedule { Volume = volume, TimeoutMs = 60_000, Record = new BackupRecord { Plan = plan } };
        return await cluster.Api.ScheduleVolumeBackupsAsync(
            new ScheduleVolumeRequest { Schedule = own, Password = "correct horse" }, cancellationToken: Stop);
    }

    private List<string> Plant(StandbyCluster running, params int[] days)
    {
        var cluster = running.State.Cluster!;
        var all = cluster.VolumeSchedules.Select(each => BackupNames.OfVolume(each, cluster));
        List<string> paths =
        [
            .. from names in all.Append(BackupNames.OfCluster)
               from day in days
               select _pair.Place.PathOf(names.Of(cluster.Id, SavedPair.Day(day))),
        ];
        paths.ForEach(path => File.WriteAllText(path, ""));
        return paths;
    }
}

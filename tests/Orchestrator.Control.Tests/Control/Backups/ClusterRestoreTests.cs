using Grpc.Core;
using Orchestrator.Control.Backups;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Checks;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Control.Volumes;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Tests.Control.Volumes.StandbyCluster;

namespace Orchestrator.Tests.Control.Backups;

[AfterGate]
public sealed class ClusterRestoreTests : IDisposable
{
    private const string Password = "correct horse";

    private readonly SavedPair _pair = new SavedPair();

    private FailingPlace Place => _pair.Place;

    public void Dispose() => _pair.Dispose();

    [Theory, InlineData(Data), InlineData(Log)]
    public async Task A_restore_can_be_repeated_after_each_failure_and_no_service_starts_before_its_data_is_back(
        string volume)
    {
        await using var cluster = await RestoreServerAsync(RestoreKind.Everything);
        Assert.Contains("no node is ready", await RefusalAsync(() => RestoreAsync(cluster)));
        await cluster.JoinAsync("x");
        using var question = cluster.Api.RestoreCluster(new RestoreClusterRequest(), cancellationToken: Stop);
        var asked = await question.ResponseStream.ReadAllAsync(Stop).SingleAsync(Stop);
        Assert.Contains("the former machine a is removed", Assert.Single(asked.Consequences));
        await FailInEachWayAsync(cluster, volume);
        cluster["x"].Calls.Clear();

        var result = await RestoreAsync(cluster);

        Assert.Equal(["shop"], result.Stacks);
        Assert.Equal([Data, Log], cluster["x"].Got(VolumeVerb.VolumeWrite).Select(call => call.Name).Order());
        await Wait.UntilAsync(() => cluster.State.ReplicasOn("x").All.Count == 2);
        Assert.Empty((await RestoreAsync(cluster)).Problems);
        Assert.Equal(2, cluster["x"].Got(VolumeVerb.VolumeWrite).Length);
        await Wait.UntilAsync(() => cluster.State.Cluster!.Backups.Done.Name.Length > 0);
        Assert.Null(cluster.State.Cluster!.Backups.Failed);
    }

    [Fact]
    public async Task A_restore_warns_if_it_cannot_write_new_backups_to_its_place()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        await using var cluster = await RestoreServerAsync(RestoreKind.Everything);
        await cluster.JoinAsync("x");
        Mounts.Bind(Place.Path, Place.Path);
        try
        {
            Mounts.Mount("", Place.Path, null, MountFlags.Bind | MountFlags.Remount | MountFlags.ReadOnly);

            var result = await RestoreAsync(cluster);

            Assert.Equal(["shop"], result.Stacks);
            Assert.StartsWith($"new backups would go to {Place.Path}, but ", Assert.Single(result.Warnings));
        }
        finally
        {
            Mounts.Unmount(Place.Path);
        }
    }

    [Fact]
    public async Task A_drill_gets_its_data_and_refuses_to_write_to_the_place()
    {
        await using var drill = await RestoreServerAsync(RestoreKind.Drill);
        var files = Place.Files;
        await drill.JoinAsync("x");

        Assert.Equal(["shop"], (await RestoreAsync(drill)).Stacks);

        Assert.Equal(["x"], drill.State.Nodes.Keys);
        Assert.Contains("is a drill", await RefusalAsync(() => SaveAsync(drill)));
        Assert.Contains("is a drill", await RefusalAsync(
            () => drill.Api.BackupVolumeAsync(new() { Volume = Data }, cancellationToken: Stop).ResponseAsync));
        Assert.All(drill.State.Cluster!.VolumeSchedules, each => Assert.True(new SavedData(drill.State).Rests(each)));
        Assert.Equal(files, Place.Files);
    }

    [Fact]
    public async Task A_password_that_does_not_open_the_repositories_changes_nothing()
    {
        Assert.SkipUnless(ResticSettings.IsInstalled, "needs restic");
        await using var cluster = await StartShopAsync();
        var plan = new BackupPlan { Place = Place.Path, Schedule = "@daily", Keep = 2, Everything = true };
        plan.Incremental = true;
        async Task ScheduleAsync(string password) =>
            await cluster.Api.ScheduleBackupsAsync(new() { Plan = plan, Password = password }, cancellationToken: Stop);
        await ScheduleAsync(Password);
        var secrets = cluster.State.Secrets.Keys.ToList();

        Assert.Contains("another password", await RefusalAsync(() => ScheduleAsync("a better horse")));

        Assert.Equal(secrets, cluster.State.Secrets.Keys);
    }

    [Fact]
    public async Task A_drill_refuses_a_former_worker_even_with_a_token()
    {
        await using var drill = await RestoreServerAsync(RestoreKind.Drill);
        var former = drill.Servers.Authority.Issue(Role.Agent, "a", DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        Assert.True(JoinToken.TryParse(drill.Servers.Servers[0].AgentToken, out var token, out _));

        var refusal = await Assert.ThrowsAsync<JoinException>(
            () => Joiner.JoinAsync([drill.Servers.Servers[0].ApiAddress], token, "a", Stop, former));

        Assert.Contains("takes no worker of the real cluster", refusal.Message);
    }

    [Fact]
    public async Task A_restore_asks_before_it_keeps_the_files_of_an_earlier_drill()
    {
        await using var drill = await RestoreServerAsync(RestoreKind.Drill);
        await drill.JoinAsync("x");
        var files = drill.State.Volumes.Keys.Select(name => new StoredVolume
        {
            Name = name, Identity = DataIdentities.Next("drill", drill.Copy("a", name).Identity),
        });
        await drill.DoAsync(new Operation { AdoptVolumes = new AdoptVolumes { NodeId = "x", Volumes = { files } } });

        using var question = drill.Api.RestoreCluster(new RestoreClusterRequest(), cancellationToken: Stop);
        var asked = await question.ResponseStream.ReadAllAsync(Stop).LastAsync(Stop);
        Assert.Contains($"{Data} keeps the files that x had already", string.Concat(asked.Consequences));

        using var call = drill.Api.RestoreCluster(new() { Stack = "shop", Replaces = true }, cancellationToken: Stop);
        Assert.Empty((await call.ResponseStream.ReadAllAsync(Stop).LastAsync(Stop)).Result.Warnings);
        Assert.Equal(2, drill["x"].Got(VolumeVerb.VolumeWrite).Length);
    }

    [Fact]
    public async Task No_other_schedule_silently_deletes_the_backups_of_everything()
    {
        await using var cluster = await StartShopAsync();
        await SaveAsync(cluster);
        var (files, plan) = (Place.Files, new BackupPlan { Place = Place.Path, Schedule = "@yearly", Keep = 1 });
        var own = new VolumeSchedule { Volume = Data, TimeoutMs = 60_000, Record = new BackupRecord { Plan = plan } };

        Assert.Contains("would delete backups", await RefusalAsync(
            () => cluster.Api
                .ScheduleVolumeBackupsAsync(new() { Schedule = own }, cancellationToken: Stop).ResponseAsync));
        Assert.Equal(files, Place.Files);
    }

    [Fact]
    public async Task The_loop_saves_a_later_stack_and_reports_a_node_that_fails()
    {
        await using var cluster = await StartShopAsync();
        await SaveAsync(cluster);
        cluster["a"].Refuses = call => (call.Verb, call.Name) == (VolumeVerb.VolumeRead, "wiki_data");
        foreach (var stack in new[] { "blog", "wiki" })
            await cluster.DoAsync(Specs.Put(Specs.Stack(stack, Specs.Service("db").Mount("data")).WithItsVolumes()));
        BackupRecord? RecordOf(string volume) => VolumeSchedules.Find(cluster.State.Cluster!, volume, "a")?.Record;

        await Wait.UntilAsync(() => RecordOf("blog_data")?.Checked is not null);
        await Wait.UntilAsync(() => RecordOf("wiki_data")?.Failed is not null);

        Assert.Equal("", RecordOf("blog_data")!.Checked.Error);
        Assert.Contains(RecordOf("blog_data")!.Done.Name, Place.Files);
        Assert.Contains("the disk fails", DataBackups.Of(cluster.State).Single(d => d.Name == "wiki_data").Error);
    }

    [Fact]
    public async Task A_stack_from_after_the_regular_backup_returns_with_its_data()
    {
        await using (var lost = await StartShopAsync())
        {
            await SaveAsync(lost);
            await AddBlogAsync(lost);
            Assert.Single(Place.Files, BackupNames.OfCluster.IsBackup);
            Assert.Single(Place.Files, BackupNames.OfLatest.IsBackup);
        }
        await using var cluster = await StartAloneAsync(OptionsFor(Place.Path));
        await cluster.JoinAsync("x");

        Assert.Equal(["blog", "shop"], (await RestoreAsync(cluster)).Stacks);

        Assert.Contains("blog_data", cluster["x"].Got(VolumeVerb.VolumeWrite).Select(call => call.Name));
    }

    [Fact]
    public async Task The_schedule_runs_now_and_its_backup_replaces_the_latest_one()
    {
        await using var cluster = await StartShopAsync();
        await SaveAsync(cluster);
        await AddBlogAsync(cluster);

        var record = await cluster.Api.ScheduleBackupsAsync(new() { Now = true }, cancellationToken: Stop);

        Assert.Contains(record.Done.Name, Place.Files);
        Assert.Equal(2, Place.Files.Count(BackupNames.OfCluster.IsBackup));
        Assert.DoesNotContain(Place.Files, BackupNames.OfLatest.IsBackup);
    }

    [Fact]
    public async Task An_older_state_gets_the_volumes_of_its_time_and_names_the_backups_that_it_does_not_know()
    {
        string[] first;
        await using (var lost = await StartShopAsync())
        {
            await SaveAsync(lost);
            first = [.. Place.Files];
            await AddBlogAsync(lost);
            await lost.Api.ScheduleBackupsAsync(new() { Now = true }, cancellationToken: Stop);
        }
        var older = Place.PathOf(first.Single(BackupNames.OfCluster.IsBackup));
        await using var cluster = await StartAloneAsync(OptionsFor(older));
        await cluster.JoinAsync("x");

        var warnings = string.Join('\n', (await RestoreAsync(cluster)).Warnings);

        Assert.Matches($"the newer backup volume-{Data}@a\\S+ is not used", warnings);
        Assert.Matches("the backup volume-blog_data@a\\S+ is not used", warnings);
        Assert.All(cluster.State.Cluster!.VolumeSchedules, each => Assert.Contains(each.Record.Done.Name, first));
        var blog = Specs.Put(Specs.Stack("blog", Specs.Service("db").Mount("data")).WithItsVolumes());
        var findings = ChangeFindings.Of(cluster.State, new Change { Operations = { blog } }, ChangeFacts.None);
        Assert.Contains("has the backup volume-blog_data@a", Assert.Single(findings).Problem);
    }

    [Fact]
    public async Task The_backups_in_an_earlier_place_are_still_listed_and_read()
    {
        await using var cluster = await StartShopAsync();
        await SaveAsync(cluster);
        var (old, name) = (Place.Files.Single(file => file.Contains(Data)), new VolumeScheduleName { Volume = Data });
        var plan = new BackupPlan(cluster.State.Cluster!.Backups.Plan) { Place = Place.PathOf("new") };
        Directory.CreateDirectory(plan.Place);
        await cluster.Api.ScheduleBackupsAsync(new() { Plan = plan }, cancellationToken: Stop);
        Array.ForEach(Directory.GetFiles(plan.Place, old), File.Delete);

        var listed = await cluster.Api.ListVolumeBackupsAsync(name, cancellationToken: Stop);
        var request = new VerifyVolumeBackupRequest { Schedule = name, Backup = old };
        using var call = cluster.Api.VerifyVolumeBackup(request, cancellationToken: Stop);

        Assert.Contains(old, listed.Backups.Select(backup => backup.Name));
        Assert.Contains(old, (await call.ResponseStream.ReadAllAsync(Stop).LastAsync(Stop)).Step);
    }

    private static RestoreOptions OptionsFor(string path) =>
        new RestoreOptions(path, Password) { Kind = RestoreKind.Everything };

    private static async Task AddBlogAsync(StandbyCluster cluster)
    {
        await cluster.DoAsync(Specs.Put(Specs.Stack("blog", Specs.Service("db").Mount("data")).WithItsVolumes()));
        await Wait.UntilAsync(
            () => VolumeSchedules.Find(cluster.State.Cluster!, "blog_data", "a")?.Record.Done is not null);
        await Wait.UntilAsync(() => !BackupTimes.HasUnsavedChange(cluster.State, long.MaxValue));
    }

    private static async Task<StandbyCluster> StartShopAsync()
    {
        var cluster = await StartAloneAsync();
        await cluster.JoinAsync("a");
        var shop = Specs.Stack("shop", Specs.Service("db").Mount("data").Mount("log"), Specs.Service("web"));
        await cluster.DoAsync(Specs.Put(shop.WithItsVolumes()));
        await Wait.UntilAsync(() => new SavedData(cluster.State).Copies.Count == 2);
        return cluster;
    }

    private static async Task<RestoreResult> RestoreAsync(StandbyCluster cluster)
    {
        using var call = cluster.Api.RestoreCluster(new() { Confirmed = true }, cancellationToken: Stop);
        return (await call.ResponseStream.ReadAllAsync(Stop).LastAsync(Stop)).Result;
    }

    private static async Task FailAsync(StandbyCluster cluster)
    {
        var result = await RestoreAsync(cluster);
        Assert.Contains(Data, string.Concat(result.Problems));
        Assert.Contains(Log, string.Concat(result.Problems));
        Assert.Empty(result.Stacks);
        Assert.Equal(["a", "a"], cluster.Holders(Data).Concat(cluster.Holders(Log)));
        Assert.Empty(cluster.State.ReplicasOn("x").All);
    }

    private async Task FailInEachWayAsync(StandbyCluster cluster, string volume)
    {
        cluster["x"].Refuses = call => (call.Verb, call.Name) == (VolumeVerb.VolumeWrite, volume);
        await FailAsync(cluster);
        cluster["x"].Refuses = _ => false;
        var name = Place.Files.Single(file => file.Contains(volume));
        var content = await File.ReadAllBytesAsync(Place.PathOf(name), Stop);
        Place.Damage(name);
        await FailAsync(cluster);
        File.Delete(Place.PathOf(name));
        await FailAsync(cluster);
        await File.WriteAllBytesAsync(Place.PathOf(name), content, Stop);
    }

    private async Task SaveAsync(StandbyCluster cluster)
    {
        var plan = new BackupPlan { Place = Place.Path, Schedule = "@daily", Keep = 2, Everything = true };
        await cluster.Api.ScheduleBackupsAsync(new() { Plan = plan, Password = Password }, cancellationToken: Stop);
    }

    private async Task<StandbyCluster> RestoreServerAsync(RestoreKind kind)
    {
        await using (var lost = await StartShopAsync())
        {
            await SaveAsync(lost);
            Assert.Equal(2, Assert.Single(lost["a"].Got(VolumeVerb.VolumeCopy)).Copied.Count);
        }
        return await StartAloneAsync(new RestoreOptions(Place.Path, Password) { Kind = kind });
    }
}

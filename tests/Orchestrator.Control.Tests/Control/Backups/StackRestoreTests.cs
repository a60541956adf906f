using Grpc.Core;
using Orchestrator.Control.Backups;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Control.Volumes;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Tests.Control.Volumes.StandbyCluster;

namespace Orchestrator.Tests.Control.Backups;

/// <summary>The stack has a directory with files on the node a, and a volume with rows on b.</summary>
[AfterGate]
public sealed class StackRestoreTests : IAsyncLifetime
{
    private const string Files = "/srv/files", Rows = "shop_rows";

    private readonly SavedPair _pair = new SavedPair();
    private StandbyCluster _cluster = null!;

    private static RestoreClusterRequest Request => new() { Stack = "shop", Replaces = true, ShowsPlan = true };

    private string[] Arrivals => [_cluster.Copy("a", Files).Arrival, _cluster.Copy("b", Rows).Arrival];

    private List<Replica> Writers =>
        [.. _cluster.State.Replicas.Values.Where(each => each.IsLive() && each.IsPlaced())];

    public async ValueTask InitializeAsync()
    {
        _cluster = await StartAloneAsync();
        foreach (var node in new[] { "a", "b" })
            await _cluster.JoinAsync(node);
        await ApplyAsync(rowsOn: "b");
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _pair.Dispose();
    }

    [Fact]
    public async Task The_plan_comes_first_and_has_one_moment_and_the_steps_of_the_dry_run()
    {
        await SaveAsync();
        var dryRuns = new DryRuns.DryRunsClient(_cluster.Servers.Channel(Role.Admin));
        var dryRun = await dryRuns.RestoreClusterAsync(Request, cancellationToken: Stop);

        var plan = (await RestoreAsync(Request))[0].Plan;

        Assert.Equal(dryRun.Steps.Select(step => $"{step.Action} {step.Kind} {step.Name} {step.Detail}"), plan.Steps);
        Assert.Matches($"^restore volume {Files} on a from its backup of 2", plan.Steps[0]);
        Assert.Equal(TimeOf(Files), TimeOf(Rows));
        Assert.Empty(plan.Warnings);
    }

    [Fact]
    public async Task All_files_arrive_before_the_stop_and_no_writer_runs_at_the_switch()
    {
        await SaveAsync();
        var (before, running) = (Writers.ConvertAll(each => each.Id), new List<(bool IsLocal, int Count)>());
        _cluster["a"].Gate = _cluster["b"].Gate = call =>
        {
            if (call.Verb == VolumeVerb.VolumeWrite)
                running.Add((call.FromArrival.Length > 0, Writers.Count(each => each.State() == ReplicaState.Running)));
            return Task.CompletedTask;
        };

        Assert.Empty((await RestoreAsync(Request))[^1].Result.Problems);

        Assert.Equal([(false, 2), (false, 2), (true, 0)], running);
        Assert.Equal(_cluster.Copy("a", Files).RestoredRevision, _cluster.Copy("b", Rows).RestoredRevision);
        await AssertWritersHaveAsync(isRestored: true);
        Assert.DoesNotContain(Writers, each => before.Contains(each.Id));
    }

    [Fact]
    public async Task A_node_that_fails_leaves_all_volumes_old()
    {
        await SaveAsync();
        var before = Writers.ConvertAll(each => each.Id);
        _cluster["b"].Refuses = call => call.Verb == VolumeVerb.VolumeWrite;

        Assert.Contains("the disk fails", Assert.Single((await RestoreAsync(Request))[^1].Result.Problems));

        await AssertWritersHaveAsync(isRestored: false);
        Assert.True(Writers.TrueForAll(each => before.Contains(each.Id)));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_leader_that_is_lost_between_two_nodes_leaves_all_volumes_old_or_all_new(bool isAfterSwitch)
    {
        await SaveAsync();
        var (reached, never) = (new TaskCompletionSource(), new TaskCompletionSource());
        _cluster["a"].Gate = call => (isAfterSwitch ? call.Verb == VolumeVerb.VolumeSettle : call.FromArrival != "")
            && reached.TrySetResult() ? never.Task : Task.CompletedTask;
        using var call = _cluster.Api.RestoreCluster(Request, cancellationToken: Stop);
        await reached.Task.WaitAsync(Stop);
        await Wait.UntilAsync(() => _cluster["b"].Got(VolumeVerb.VolumeSettle).Length == (isAfterSwitch ? 1 : 0));

        await _cluster.ReplaceLeaderAsync();

        await AssertWritersHaveAsync(isAfterSwitch);
    }

    [Fact]
    public async Task A_node_without_room_for_the_moment_is_saved_after_the_database_and_the_gap_is_shown()
    {
        _cluster["a"].Refuses = call => call.JoinsMoment;
        await SaveAsync();

        var steps = await RestoreAsync(Request);

        Assert.True(TimeOf(Rows) < TimeOf(Files));
        Assert.Matches($"{Files} was saved .* after {Rows}$", Assert.Single(steps[0].Plan.Warnings));
        Assert.Empty(steps[^1].Result.Problems);
    }

    [Fact]
    public async Task A_node_that_fails_costs_the_other_no_backup()
    {
        _cluster["b"].Refuses = _ => true;

        await SaveAsync();

        Assert.Equal([false, true], _cluster.State.Cluster!.VolumeSchedules.Select(each => each.Record.Done is null));
    }

    [Fact]
    public async Task A_removed_stack_returns_by_the_two_commands_that_the_error_names()
    {
        await SaveAsync();
        var (old, atMs) = (RecordOf(Rows).Name, RecordOf(Rows).AtMs);
        await _cluster.DoAsync(new Operation { RemoveStack = new RemoveStack { Name = "shop" } });
        await Wait.UntilAsync(() => _cluster.State.Stacks.IsEmpty && Writers.Count == 0);
        await _cluster.DoAsync(new Operation { ForgetVolume = new ForgetVolume { Name = Rows, NodeId = "b" } });
        var advice = $"`{BackupHistories.Advise("shop", atMs)}`";
        var refusal = await RefusalAsync(() => RestoreAsync(Request));
        Assert.EndsWith($"`orc apply` with its compose file, and then {advice}", refusal);
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() > atMs + 1000);
        await ApplyAsync(rowsOn: "a");
        await _cluster.Api.ScheduleBackupsAsync(new() { Now = true }, cancellationToken: Stop);

        var listed = await _cluster.Api.ListVolumeBackupsAsync(new() { Volume = Rows }, cancellationToken: Stop);
        Assert.Equal((old, $"{Rows}@b"), (Assert.Single(listed.Earlier).Name, listed.Earlier[0].Schedule));
        Assert.Contains($"{Rows}@b; {advice}", Assert.Single((await RestoreAsync(Request))[0].Plan.Warnings));
        var steps = await RestoreAsync(new RestoreClusterRequest(Request) { AtMs = atMs });
        Assert.EndsWith($"{Rows} on a from its backup of {BackupNames.TimeOf(old):u}", steps[0].Plan.Steps[1]);
        Assert.Empty(steps[^1].Result.Problems.Concat(steps[^1].Result.Warnings));
        var single = new RestoreVolumeBackupRequest { Schedule = new() { Volume = Rows }, Backup = old, Stop = true };
        single.Alone = true;
        Assert.Equal("is on a", await LastStepAsync(_cluster.Api.RestoreVolumeBackup(single, cancellationToken: Stop)));
    }

    [Fact]
    public async Task A_volume_with_others_of_its_moment_needs_a_choice()
    {
        await SaveAsync();
        var request = new RestoreVolumeBackupRequest { Schedule = new() { Volume = Rows }, Stop = true };
        Task<string> RunAsync() => LastStepAsync(_cluster.Api.RestoreVolumeBackup(request, cancellationToken: Stop));

        Assert.StartsWith($"volume {Rows} was saved together with {Files},", await RefusalAsync(RunAsync));
        await AssertWritersHaveAsync(isRestored: false);
        request.Together = true;

        Assert.Equal($"is on b, together with {Files}", await RunAsync());
        await AssertWritersHaveAsync(isRestored: true);
    }

    [Fact]
    public async Task A_stack_returns_to_its_last_common_moment_and_the_newer_backup_is_named()
    {
        await SaveAsync();
        var common = TimeOf(Rows);
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow > common.AddSeconds(1));
        await _cluster.Api.BackupVolumeAsync(new() { Volume = Rows }, cancellationToken: Stop);

        var plan = (await RestoreAsync(Request))[0].Plan;

        Assert.All(plan.Steps.Take(2), step => Assert.EndsWith($"from its backup of {common:u}", step));
        Assert.EndsWith($"{RecordOf(Rows).Name} --alone --stop` takes that one", Assert.Single(plan.Warnings));
    }

    [Fact]
    public async Task A_time_before_all_backups_changes_nothing()
    {
        await SaveAsync();

        var refusal = await RefusalAsync(() => RestoreAsync(new RestoreClusterRequest(Request) { AtMs = 1 }));

        Assert.StartsWith("stack shop has no volume with a backup from 1970", refusal);
    }

    private ClusterBackupReport RecordOf(string volume) =>
        _cluster.State.Cluster!.VolumeSchedules.Single(each => each.Volume == volume).Record.Done;

    private DateTimeOffset TimeOf(string volume) => BackupNames.TimeOf(RecordOf(volume).Name);

    // A node switches to the arrival that its replica is told, even if the leader has not asked it to.
    private async Task AssertWritersHaveAsync(bool isRestored)
    {
        await Wait.UntilAsync(() => Writers.Count(each => each.State() == ReplicaState.Running) == 2);
        Assert.All(Arrivals, arrival => Assert.Equal(isRestored, arrival.Length > 0));
        var told = Writers.SelectMany(each => VolumeNames.FoundBy(_cluster.State, each)).Select(each => each.Value);
        Assert.Equal(Arrivals.Where(each => each != "").Order(), told.Where(each => each != "").Order());
    }

    private async Task ApplyAsync(string rowsOn)
    {
        var app = Specs.Service("app").Bind(Files).With(spec => spec.Constraints.Add("node.hostname==a"));
        var db = Specs.Service("db").Mount("rows").With(spec => spec.Constraints.Add($"node.hostname=={rowsOn}"));
        db.Container.Mounts[0].Target = "/var/lib/mysql";
        await _cluster.DoAsync(Specs.Put(Specs.Stack("shop", app, db).WithItsVolumes()));
        await Wait.UntilAsync(() => Writers.Count(each => each.State() == ReplicaState.Running) == 2);
    }

    private async Task SaveAsync()
    {
        var plan = new BackupPlan { Place = _pair.Place.Path, Schedule = "@daily", Keep = 3, Everything = true };
        var request = new ScheduleBackupsRequest { Plan = plan, Password = "correct horse" };
        await _cluster.Api.ScheduleBackupsAsync(request, cancellationToken: Stop);
    }

    private async Task<List<RestoreStep>> RestoreAsync(RestoreClusterRequest request)
    {
        using var call = _cluster.Api.RestoreCluster(request, cancellationToken: Stop);
        return await call.ResponseStream.ReadAllAsync(Stop).ToListAsync(Stop);
    }
}

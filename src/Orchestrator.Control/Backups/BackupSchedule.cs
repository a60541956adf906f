using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Changes;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Backups;

/// <summary>Lets users schedule backups of the cluster. The first backup is made at once, so a wrong setting is refused
/// and changes nothing.</summary>
internal sealed class BackupSchedule(
    ReplicatedStore store, Proposals proposals, Leader leader, Func<DataKey> key, TimeProvider time)
{
    /// <summary>A directory on the disk of this server's data.</summary>
    public required string DataDirectory { private get; init; }

    public required PlaceTrials Trials { private get; init; }

    public async Task<BackupRecord> HandleAsync(
        ScheduleBackupsRequest request, Caller caller, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        var warnings = new List<string>();
        if (request.Plan is not null)
            await ProposeAsync(await BeginAsync(request, warnings, cancellation), caller, cancellation);
        else if (request.Off)
            await ProposeAsync([new Operation { SetBackupPlan = new() }], caller, cancellation);
        var isNow = request is { Now: true, Plan: null } && store.State.Cluster?.Backups?.Plan is not null;
        if (isNow)
            Drills.Refuse(store.State, "makes no scheduled backups");
        if ((isNow ? store.State.Cluster!.Backups.Plan : request.Plan) is { Everything: true })
            await work.Get<VolumeBackupLoop>().SaveCoveredAsync(cancellation);
        if (isNow && store.State.Cluster!.Backups.Plan.Everything)
            warnings.AddRange(await SaveOthersAsync(work.Get<VolumeBackupLoop>(), cancellation));
        if (isNow)
            await work.Get<BackupLoop>().SaveAsync(cancellation);
        return new BackupRecord(store.State.Cluster?.Backups ?? new BackupRecord()) { Warnings = { warnings } };
    }

    // Whoever asks for a backup of everything expects no outage.
    private async Task<IEnumerable<string>> SaveOthersAsync(VolumeBackupLoop loop, CancellationToken cancellation)
    {
        await loop.SaveAsync(each => each is { OfCluster: false, Stop: false }, cancellation);
        return from each in store.State.Cluster!.VolumeSchedules
               where each is { OfCluster: false, Stop: true }
               let name = VolumeSchedules.NameOf(each)
               select $"volume {name} is left out, because its schedule stops the replicas; `orc volume backup now "
                   + $"{name}` saves it";
    }

    private async Task<IReadOnlyList<Operation>> BeginAsync(
        ScheduleBackupsRequest request, List<string> warnings, CancellationToken cancellation)
    {
        Drills.Refuse(store.State, "makes no scheduled backups");
        request.Plan.Everything = !request.StateOnly;
        if (BackupTimes.ErrorOfNew(request.Plan) is { } error)
            throw Refusals.Invalid(error);
        var secrets = new BackupSecrets(request.Password, request.AccessKey, request.SecretKey)
        {
            SessionToken = request.SessionToken,
        }.Or(BackupSecrets.Of(store.State, key()));
        KeptPeriods.Inherit(request.Plan, store.State.Cluster!.Backups?.Plan);
        if ((secrets.Error ?? PlanLevel.Error(request.Plan, store.State.Cluster)) is { } wrong)
            throw Refusals.Invalid(wrong);
        Operation[] schedule =
            [.. secrets.Operations(key()), new Operation { SetBackupPlan = new() { Plan = request.Plan } }];
        var state = request.Plan.Everything ? StateAfter(schedule, secrets) : store.State;
        warnings.AddRange(await Trials.CheckAsync(state.Cluster!, request.Plan, secrets, cancellation));
        warnings.AddRange(PlaceCheck.FindSharedFate(request.Plan.Place, DataDirectory));
        await CheckRepositoriesAsync(state.Cluster!, cancellation);
        var reports = await new ScheduledBackup(new NodeBlobs(new NodeRelay(store, leader)), time).MakeAsync(
            state, new() { Plan = request.Plan }, key(), () => secrets, cancellation);
        if (reports[0].Error.Length > 0)
            throw Refusals.Precondition(store.State.Cluster!.Backups?.Plan is null
                ? $"the backups were not scheduled, because the first one failed: {reports[0].Error}"
                : $"the schedule stays as it was, because a backup by the new one failed: {reports[0].Error}");
        return [.. schedule, .. reports.Select(report => new Operation { ReportBackup = new() { Backup = report } })];
    }

    // The cluster may be the only one that still knows the present password of a repository.
    private async Task CheckRepositoriesAsync(Cluster planned, CancellationToken cancellation)
    {
        foreach (var next in planned.VolumeSchedules.Where(each => each is { OfCluster: true, Incremental: true }))
        {
            if (VolumeSchedules.Find(store.State.Cluster!, next.Volume, next.Node) is not { Record.Done: { } done } old
                || old.Secrets.Version == next.Secrets.Version)
                continue;
            using var files = new ScheduleFiles(planned, next, key());
            await PlaceCalls.RunAsync(
                $"the backups were not scheduled: volume {next.Volume}",
                stop => files.Incremental(done.Name).CheckPasswordAsync(stop), cancellation);
        }
    }

    // A restore finds the volumes by their schedules, so even the first backup must have them.
    private ClusterState StateAfter(IEnumerable<Operation> schedule, BackupSecrets secrets)
    {
        // The last backup may be in another place, where a restored cluster would miss it.
        var first = new ReportBackup { Backup = new ClusterBackupReport { AtMs = proposals.NowMs } };
        var planned = Try(store.State, schedule.Append(new Operation { ReportBackup = first }));
        return Try(planned, CoveringSchedules.Changes(planned, secrets.SealForAll(key()), proposals.NowMs));
    }

    private ClusterState Try(ClusterState state, IEnumerable<Operation> operations)
    {
        var change = new Change { NowMs = proposals.NowMs, Operations = { operations } };
        var (next, result) = state.Apply(change, state.Revision + 1, state.Term);
        return result.Refusal is null ? next : throw Refusals.Of(result.Refusal);
    }

    private async Task ProposeAsync(IReadOnlyList<Operation> operations, Caller caller, CancellationToken cancellation)
    {
        var change = new Change { Operations = { operations } };
        if ((await proposals.ProposeAsync(change, caller.Actor, cancellation)).Refusal is { } refusal)
            throw Refusals.Of(refusal);
    }
}

using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Backups;

namespace Orchestrator.Control.Backups;

/// <summary>Lets users schedule backups of the cluster. The first backup is made at once, so a wrong setting is refused
/// and changes nothing.</summary>
internal sealed class BackupSchedule(
    ReplicatedStore store, Proposals proposals, Leader leader, Func<DataKey> key, TimeProvider time)
{
    public async Task<BackupRecord> HandleAsync(
        ScheduleBackupsRequest request, Caller caller, CancellationToken cancellation)
    {
        await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        if (request.Plan is not null)
            await ProposeAsync(await BeginAsync(request, cancellation), caller, cancellation);
        else if (request.Off)
            await ProposeAsync([new Operation { SetBackupPlan = new() }], caller, cancellation);
        return store.State.Cluster?.Backups ?? new();
    }

    private async Task<IReadOnlyList<Operation>> BeginAsync(
        ScheduleBackupsRequest request, CancellationToken cancellation)
    {
        if (BackupTimes.Error(request.Plan) is { } error)
            throw Refusals.Invalid(error);
        var secrets = new BackupSecrets(request.Password, request.AccessKey, request.SecretKey)
            .With(request.SessionToken, store.State).Or(BackupSecrets.Of(store.State, key()));
        if (secrets.Error is { } wrong)
            throw Refusals.Invalid(wrong);
        var reports = await new ScheduledBackup(store, time).MakeAsync(
            new() { Plan = request.Plan }, key(), () => secrets, cancellation);
        if (reports[0].Error.Length > 0)
            throw Refusals.Precondition(
                $"the backups were not scheduled, because the first one failed: {reports[0].Error}");
        return
        [
            .. secrets.Operations(key()), new Operation { SetBackupPlan = new() { Plan = request.Plan } },
            .. reports.Select(report => new Operation { ReportBackup = new() { Backup = report } }),
        ];
    }

    private async Task ProposeAsync(IReadOnlyList<Operation> operations, Caller caller, CancellationToken cancellation)
    {
        var change = new Change { Operations = { operations } };
        if ((await proposals.ProposeAsync(change, caller.Actor, cancellation)).Refusal is { } refusal)
            throw Refusals.Of(refusal);
    }
}

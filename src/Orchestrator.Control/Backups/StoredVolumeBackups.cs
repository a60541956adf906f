using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Backups;

/// <summary>Lists the backups of a volume in the place of its schedule, and restores one of them.</summary>
internal sealed class StoredVolumeBackups(
    ReplicatedStore store, Proposals proposals, VolumeTransfers transfers, Func<DataKey> key, TimeProvider time)
{
    public async Task<ListVolumeBackupsResponse> ListAsync(
        VolumeScheduleName name, Caller caller, CancellationToken cancellation)
    {
        var state = await store.ReadAsync(caller, cancellation);
        if (name.Volume.Length == 0)
            return Overview(state);
        var schedule = VolumeScheduling.Find(state, name.Volume, name.Node);
        using var search = Search(cancellation);
        var (files, names) = await search.ListAsync(schedule, cancellation);
        var earlier = (await search.ListEarlierAsync(schedule, cancellation)).Select(part => part.Name);
        var shown = files.Names.All(names.Union(earlier), time.GetUtcNow()).Where(each => Sees(caller, schedule, each));
        var gone = await files.FindGoneAsync(names, cancellation);
        var backups = shown.Select(each => new StoredBackup
        {
            Name = each, AtMs = BackupNames.TimeOf(each).ToUnixTimeMilliseconds(), IsGone = gone.Contains(each),
            IsForeign = each != schedule.Record.Done?.Name && !files.Names.IsOfLine(each, state.Cluster!),
        });
        var former = from part in await search.ListFormerAsync(schedule, cancellation)
                     where Sees(caller, schedule, part.Name)
                     select new StoredBackup
                     {
                         Name = part.Name, AtMs = part.AtMs, Schedule = VolumeSchedules.NameOf(part.Schedule),
                     };
        return new ListVolumeBackupsResponse
        {
            Schedules = { Show(store.State, [schedule]) }, Backups = { backups }, Earlier = { former },
        };
    }

    public async Task RestoreAsync(
        RestoreVolumeBackupRequest request, IServerStreamWriter<VolumeProgress> responses, Caller caller,
        CancellationToken cancellation)
    {
        var schedule = await FindAsync(request.Schedule, cancellation);
        using var search = Search(cancellation);
        var parts = await new RestoredSet(store.State, search).FindAsync(request, schedule, cancellation);
        foreach (var part in parts)
            CheckSeen(caller, part);
        await NameFormerAsync(search, request, parts[0], caller, cancellation);
        // An external volume can connect a service with the volumes of another stack. Paths belong to the cluster.
        foreach (var other in parts.Skip(1))
            caller.Need(Right.Own, DataPaths.IsPath(other.Schedule.Volume) ? ""
                : store.State.Volumes.GetValueOrDefault(other.Schedule.Volume)?.Stack ?? "");
        if (caller.DryRun is not null)
        {
            var dryRun = new RestoreDryRun(proposals, store.State, caller, request.Stop);
            dryRun.Add(PlaceOf(schedule, request), $"backup {parts[0].Name}");
            foreach (var other in parts.Skip(1))
                dryRun.Add(PlaceBeside(other, request), $"backup {other.Name}");
            return;
        }
        if (request.SkipDamaged)
            parts = parts.ConvertAll(part => part with { ReportLoss = search.Warnings.Add });
        // The first file is opened before replicas are stopped, so that a wrong password stops nothing.
        using var first = await parts[0].OpenTarAsync(cancellation);
        var progress = new TransferProgress(responses);
        await progress.BeginAsync($"gets the files of {parts[0].Name}{DescribeOthers(parts)}", cancellation);
        List<RestoredTar> tars =
        [
            parts[0].ToTar(PlaceOf(schedule, request), cancellation) with { Tar = first.ReadAsync(cancellation) },
            .. parts.Skip(1).Select(part => part.ToTar(PlaceBeside(part, request), cancellation)),
        ];
        var sum = await transfers.RestoreAsync(tars, request.Stop, progress, caller, cancellation);
        var warnings = search.Warnings.Concat(MoveWarnings.Of(store.State, tars[0].Place.Volume, tars[0].Place.Node));
        await progress.EndAsync(RestoredTar.Describe(tars), sum, string.Join("; ", warnings), cancellation);
    }

    /// <summary>Reads a backup to its end, so that damage and a wrong password show before a restore needs
    /// it.</summary>
    public async Task VerifyAsync(
        VerifyVolumeBackupRequest request, IServerStreamWriter<VolumeProgress> responses, Caller caller,
        CancellationToken cancellation)
    {
        var schedule = await FindAsync(request.Schedule, cancellation);
        using var search = Search(cancellation);
        var part = await search.FindAloneAsync(schedule, request.Backup, cancellation);
        CheckSeen(caller, part);
        VolumeSum sum;
        try
        {
            using var backup = await part.OpenAsync(cancellation);
            sum = await backup.VerifyAsync(
                bytes => responses.WriteAsync(new() { Step = $"reads {part.Name}", Bytes = bytes }, cancellation),
                cancellation);
        }
        catch (RpcException e) when (!cancellation.IsCancellationRequested && !part.IsInEarlierPlace)
        {
            await RecordCheckAsync(schedule, part.Name, e.Status.Detail, cancellation);
            throw;
        }
        if (schedule.Record.Checked is { Error: not "" } failed && failed.Name == part.Name)
            await RecordCheckAsync(schedule, part.Name, "", cancellation);
        await responses.WriteAsync(new() { Step = $"can be restored from {part.Name}", Sum = sum }, cancellation);
    }

    // The result counts like that of the cluster's own check, so that `orc doctor` and the alerts tell of it.
    private async Task RecordCheckAsync(VolumeSchedule schedule, string name, string error, CancellationToken stop)
    {
        var report = new ClusterBackupReport
        {
            IsCheck = true, Name = name, Error = error, AtMs = proposals.NowMs, Server = Environment.MachineName,
        };
        await proposals.ProposeAsync(VolumeSchedules.Report(schedule, report), "", Actors.Leader, stop);
    }

    public async Task ExtractAsync(
        ExtractVolumeBackupRequest request, IServerStreamWriter<ExtractedFiles> responses, Caller caller,
        CancellationToken cancellation)
    {
        var extraction = new BackupExtraction(request, responses);
        var schedule = await FindAsync(request.Schedule, cancellation);
        using var search = Search(cancellation);
        var part = await search.FindAloneAsync(schedule, request.Backup, cancellation);
        CheckSeen(caller, part);
        await extraction.RunAsync(part, transfers, search.Warnings, cancellation);
    }

    public BackupSearch Search(CancellationToken cancellation) =>
        new BackupSearch(store.State.Cluster!, key(), time.GetUtcNow())
        {
            RecordDoubt = schedule => RecordDoubtAsync(schedule, cancellation),
            EndedOf = new BackupHistories(store.State).EndedOf,
        };

    private async Task NameFormerAsync(
        BackupSearch search, RestoreVolumeBackupRequest request, StoredPart chosen, Caller caller,
        CancellationToken cancellation)
    {
        var createdMs = new SavedData(store.State).Find(chosen.Schedule)?.Copy.CreatedMs ?? 0;
        if (request.Backup.Length == 0 && await search.FindBeforeAsync(chosen, createdMs, cancellation) is { } former
            && Sees(caller, chosen.Schedule, former.Name))
            search.Warnings.Add(
                $"the volume was made anew, and this backup shows its new files; name {former.Name} to get the former");
    }

    private bool Sees(Caller caller, VolumeSchedule schedule, string backup)
    {
        var stack = store.State.Volumes.GetValueOrDefault(schedule.Volume)?.Stack ?? Rights.Cluster;
        var firstMs = EndedNames.FirstShownMs(store.State, caller.Rights, stack);
        return firstMs == 0 || BackupNames.TimeOf(backup).ToUnixTimeMilliseconds() >= firstMs;
    }

    private void CheckSeen(Caller caller, StoredPart part)
    {
        if (!Sees(caller, part.Schedule, part.Name))
            throw Refusals.Denied(
                $"permission denied: this backup of {part.Schedule.Volume} is from an earlier stack of the same name");
    }

    private async Task<VolumeSchedule> FindAsync(VolumeScheduleName? name, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        return VolumeScheduling.Find(store.State, name?.Volume ?? "", name?.Node ?? "");
    }

    private RestorePlace PlaceOf(VolumeSchedule schedule, RestoreVolumeBackupRequest request) => request.To.Length > 0
        ? RestorePlace.Of(store.State, request.To, "", request.Node)
        : RestorePlace.Of(store.State, schedule.Volume, NodeOf(schedule, request), request.Node);

    // --node is for the volumes whose node is lost, and the others of the stack may be on any node.
    private RestorePlace PlaceBeside(StoredPart other, RestoreVolumeBackupRequest request) =>
        new SavedData(store.State).Find(other.Schedule) is { } data
        && store.State.Nodes.GetValueOrDefault(data.Copy.NodeId)?.Status == NodeStatus.NodeReady
            ? RestorePlace.Of(store.State, other.Schedule.Volume, other.Schedule.Node, "")
            : PlaceOf(other.Schedule, request);

    // A volume that was made anew on another node may have no schedule yet, and gets the files all the same.
    private string NodeOf(VolumeSchedule schedule, RestoreVolumeBackupRequest request) =>
        request is { Node: "", Schedule.Node: "" } && new SavedData(store.State) is var saved
        && saved.Find(schedule) is null && saved.Copies.Count(data => data.Volume.Name == schedule.Volume) == 1
            ? "" : schedule.Node;

    private async Task RecordDoubtAsync(VolumeSchedule schedule, CancellationToken cancellation) =>
        await proposals.CommitAsync(Actors.Leader, cancellation, VolumeSchedules.SetDoubt(schedule, isDoubtful: true));

    private static string DescribeOthers(IEnumerable<StoredPart> parts) =>
        string.Join(", ", parts.Skip(1).Select(part => part.Schedule.Volume)) is { Length: > 0 } others
            ? $"; the restore also replaces the files of {others}" : "";

    private static IEnumerable<VolumeSchedule> Show(ClusterState state, IEnumerable<VolumeSchedule> schedules)
    {
        var saved = new SavedData(state);
        return schedules.Select(
            each => new VolumeSchedule(VolumeScheduling.WithoutSecrets(each)) { Rests = saved.Rests(each) });
    }

    private static ListVolumeBackupsResponse Overview(ClusterState state) => new()
    {
        Schedules = { Show(state, state.Cluster!.VolumeSchedules) },
        Data = { DataBackups.Of(state) },
        Unscheduled =
        {
            state.Volumes.Keys.Except(state.Cluster.VolumeSchedules.Select(s => s.Volume))
                .Order(StringComparer.Ordinal),
        },
    };
}

using Orchestrator.Control.Backups;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;

namespace Orchestrator.Control.Volumes;

/// <summary>The methods for volumes and for backups.</summary>
internal static class VolumeMethods
{
    public static void Bind(MethodBinder api, ServerParts parts)
    {
        var volumes = new VolumeList(parts.Store, parts.Proposals, parts.Leader);
        var transfers = new VolumeTransfers(parts.Store, parts.Proposals, parts.Leader);
        api.Unary<ListClusterVolumesRequest, ListClusterVolumesResponse>("Api/ListVolumes", volumes.ListAsync);
        api.Unary<RemoveClusterVolumeRequest, RemoveClusterVolumeResponse>("Api/RemoveVolume", volumes.RemoveAsync);
        api.Stream<SnapshotVolumeRequest, VolumeData>("Api/SnapshotVolume", transfers.SnapshotAsync);
        api.Duplex<RestoreVolumeRequest, VolumeProgress>("Api/RestoreVolume", transfers.RestoreAsync);
        api.Stream<MoveVolumeRequest, VolumeProgress>("Api/MoveVolume", transfers.MoveAsync);
        BindStandbys(api, parts);
        BindRecovery(api, parts, transfers);
        BindSchedules(api, parts);
        BindStored(api, new StoredVolumeBackups(parts.Store, transfers, parts.Key, parts.Time));
    }

    private static void BindStandbys(MethodBinder api, ServerParts parts)
    {
        var catalog = new SnapshotCatalog(parts.Store, parts.Leader);
        api.Unary<FailoverVolumeRequest, FailoverVolumeResponse>(
            "Api/FailoverVolume", new VolumeFailover(parts.Store, parts.Proposals, parts.Leader).RunAsync);
        api.Unary<VolumeHistoryRequest, VolumeHistory>(
            "Api/ListVolumeSnapshots", (request, _, stop) => catalog.ListAsync(request, stop));
        api.Unary<VolumeHistoryRequest, VolumeHistory>(
            "Api/RemoveVolumeSnapshot", (request, _, stop) => catalog.RemoveAsync(request, stop));
        api.Stream<RewindVolumeRequest, VolumeProgress>(
            "Api/RewindVolume", new VolumeRewind(parts.Store, parts.Proposals, parts.Leader, catalog).RunAsync);
    }

    private static void BindRecovery(MethodBinder api, ServerParts parts, VolumeTransfers transfers)
    {
        var replaced = new ReplacedCatalog(parts.Store, parts.Leader);
        var rewind = new VolumeRewind(
            parts.Store, parts.Proposals, parts.Leader, new SnapshotCatalog(parts.Store, parts.Leader));
        api.Unary<KeepVolumeRequest, KeepVolumeResponse>(
            "Api/KeepVolume", new VolumeChoice(parts.Store, parts.Proposals, parts.Leader).RunAsync);
        api.Unary<ListReplacedFilesRequest, ListReplacedFilesResponse>(
            "Api/ListReplacedFiles", (request, _, stop) => replaced.ListAsync(request, stop));
        api.Unary<RemoveReplacedFilesRequest, ListReplacedFilesResponse>(
            "Api/RemoveReplacedFiles", (request, _, stop) => replaced.RemoveAsync(request, stop));
        api.Stream<RecoverVolumeRequest, VolumeProgress>(
            "Api/RecoverVolume", new VolumeRecovery(parts.Store, parts.Leader, transfers, rewind).RunAsync);
    }

    private static void BindSchedules(MethodBinder api, ServerParts parts)
    {
        var backup = new ClusterBackup(parts.Store, parts.Proposals, parts.HeldKey, parts.Time);
        var ofCluster = new BackupSchedule(parts.Store, parts.Proposals, parts.Leader, parts.Key, parts.Time);
        var ofVolumes = new VolumeScheduling(parts.Store, parts.Proposals, parts.Leader, parts.Key);
        api.Stream<BackupClusterRequest, BackupData>("Api/BackupCluster", backup.WriteAsync);
        api.Unary<ScheduleBackupsRequest, BackupRecord>("Api/ScheduleBackups", ofCluster.HandleAsync);
        api.Unary<ScheduleVolumeRequest, VolumeSchedule>("Api/ScheduleVolumeBackups", ofVolumes.ScheduleAsync);
        api.Unary<VolumeScheduleName, VolumeSchedule>(
            "Api/BackupVolume", (name, _, stop) => ofVolumes.BackupNowAsync(name, stop));
    }

    private static void BindStored(MethodBinder api, StoredVolumeBackups stored)
    {
        api.Unary<VolumeScheduleName, ListVolumeBackupsResponse>("Api/ListVolumeBackups", stored.ListAsync);
        api.Stream<RestoreVolumeBackupRequest, VolumeProgress>("Api/RestoreVolumeBackup", stored.RestoreAsync);
        api.Stream<VerifyVolumeBackupRequest, VolumeProgress>(
            "Api/VerifyVolumeBackup", (request, answers, _, stop) => stored.VerifyAsync(request, answers, stop));
    }
}

using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

/// <summary>The methods and the loops for backups of the cluster and of volumes.</summary>
internal static class BackupMethods
{
    public static void Bind(MethodBinder api, ServerParts parts, string dataDirectory)
    {
        var transfers = new VolumeTransfers(parts.Store, parts.Proposals, parts.Leader);
        BindSchedules(api, parts, dataDirectory);
        var stored = new StoredVolumeBackups(parts.Store, parts.Proposals, transfers, parts.Key, parts.Time);
        BindStored(api, stored);
        api.Stream<RestoreClusterRequest, RestoreStep>(
            "Api/RestoreCluster", new ClusterRestore(parts, stored).RunAsync);
    }

    public static void Lead(LeaderWork work, Leader leader)
    {
        var logger = work.Settings.Loggers.CreateLogger("backups");
        var ofVolumes = new VolumeBackupLoop(work, work.Keep(new VolumeBackupRuns(work)), logger);
        var blobs = new NodeBlobs(new NodeRelay(work.Store, leader));
        var ofCluster = new BackupLoop(work.Store, work.Proposals, blobs, work.Key, work.Clock, logger);
        work.AddLoopUnlessDrill("cluster backups", work.Keep(ofCluster).RunAsync);
        work.AddLoopUnlessDrill("volume backups", work.Keep(ofVolumes).RunAsync);
    }

    private static void BindSchedules(MethodBinder api, ServerParts parts, string dataDirectory)
    {
        var backup = new ClusterBackup(parts.Store, parts.Proposals, parts.HeldKey, parts.Time);
        var ofCluster = new BackupSchedule(parts.Store, parts.Proposals, parts.Leader, parts.Key, parts.Time)
        {
            DataDirectory = dataDirectory, Trials = new PlaceTrials(parts.Identity),
        };
        var ofVolumes = new VolumeScheduling(parts.Store, parts.Proposals, parts.Leader, parts.Key)
        {
            Trials = new PlaceTrials(parts.Identity),
        };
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
        api.Stream<VerifyVolumeBackupRequest, VolumeProgress>("Api/VerifyVolumeBackup", stored.VerifyAsync);
        api.Stream<ExtractVolumeBackupRequest, ExtractedFiles>("Api/ExtractVolumeBackup", stored.ExtractAsync);
    }
}

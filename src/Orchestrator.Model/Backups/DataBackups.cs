using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Backups;

/// <summary>Lists all data of the cluster with its newest backup, or with the reason why it gets none.</summary>
public static class DataBackups
{
    public static List<DataBackup> Of(ClusterState state)
    {
        var (record, saved) = (state.Cluster?.Backups ?? new BackupRecord(), new SavedData(state));
        var ofRegistry = RegistryData.All(state)
            .Select(each => each.Repository == FileBlobs.Repository ? SavedKind.ProjectFiles : SavedKind.Images);
        return
        [
            new DataBackup
            {
                NewestMs = (record.Latest is { Error: "" } latest ? latest : record.Done)?.AtMs ?? 0,
                Error = (record.Failed ?? record.Latest)?.Error ?? "",
                Gap = record.Plan is null ? BackupGap.Unscheduled : BackupGap.None,
            },
            .. ofRegistry.Distinct().Order().Select(kind => new DataBackup
            {
                Kind = kind, NewestMs = record.ContentMs,
                Gap = record.Plan is { Everything: true } ? BackupGap.None : BackupGap.Unscheduled,
            }),
            .. saved.Copies.Select(data => Of(data, record.Plan, saved)), .. UnrecordedData.Of(state),
        ];
    }

    public static string NameOf(DataBackup data) => data.Kind switch
    {
        SavedKind.Cluster => "the cluster",
        SavedKind.Images => "images",
        SavedKind.ProjectFiles => "project files",
        _ => data.Name,
    };

    public static string Describe(BackupGap gap) => gap switch
    {
        BackupGap.None => "",
        BackupGap.LeftOut => "x-orc-backup leaves it out",
        BackupGap.SingleFile => "it is a single file, and only directories are saved",
        BackupGap.Preview => "it belongs to a preview",
        BackupGap.Unused => "no service uses it",
        BackupGap.Shared => "all nodes share it, so save it on its file server",
        BackupGap.BlockDevice => "it is a block device; mount its directory by its path instead",
        BackupGap.Ephemeral => "it is ephemeral",
        BackupGap.Placeholder => "its name differs for each node or replica",
        _ => "it has no schedule",
    };

    private static DataBackup Of(DataCopy data, BackupPlan? plan, SavedData saved) => new DataBackup
    {
        Kind = SavedKind.Volume, Name = data.Name, Stack = data.Volume.Stack, LaterMs = LaterMsOf(data, saved),
        NewestMs = data.Schedule?.Record.Done?.AtMs ?? 0, Error = data.Schedule?.Record.Failed?.Error ?? "",
        Gap = data.Schedule is { OfCluster: false } ? BackupGap.None
            : data.Exemption != BackupGap.None ? data.Exemption
            : data.Schedule is not null && plan is { Everything: true } ? BackupGap.None : BackupGap.Unscheduled,
    };

    private static long LaterMsOf(DataCopy data, SavedData saved) => data.Schedule?.Record.Done is not { } own ? 0
        : saved.PeersOf(data).Select(peer => own.AtMs - peer.Schedule!.Record.Done?.AtMs ?? 0).Append(0).Max();
}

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

    /// <summary>Returns whether the data should have a backup, because nobody has declared it dispensable.</summary>
    public static bool IsWanted(DataBackup data) =>
        data.Gap is BackupGap.None or BackupGap.Unscheduled or BackupGap.Placeholder;

    /// <summary>Only the cluster is saved by hand. Other data without a schedule has at most an outdated backup.
    /// </summary>
    public static bool IsSaved(DataBackup data) =>
        data.NewestMs > 0 && (data.Gap == BackupGap.None || data.Kind == SavedKind.Cluster);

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
        BackupGap.Preview => "it belongs to a preview",
        BackupGap.Ephemeral => "it is ephemeral",
        BackupGap.Placeholder => "each node or replica has its own; give it one name for all",
        _ => "it has no schedule",
    };

    private static DataBackup Of(DataCopy data, BackupPlan? plan, SavedData saved) => new DataBackup
    {
        Kind = SavedKind.Volume, Name = data.Name, Stack = data.Volume.Stack, LaterMs = LaterMsOf(data, saved),
        NewestMs = data.Schedule?.Record.Done?.AtMs ?? 0, IsUnused = data.IsUnused,
        // No later backup would ever clear the failure of a schedule that rests.
        Error = data.Schedule is { Record.Failed: { } failed } schedule && !saved.Rests(schedule) ? failed.Error : "",
        Gap = data.Schedule is { OfCluster: false } ? BackupGap.None
            : data.Exemption != BackupGap.None ? data.Exemption
            : data.Schedule is not null && plan is { Everything: true } ? BackupGap.None : BackupGap.Unscheduled,
    };

    private static long LaterMsOf(DataCopy data, SavedData saved) => data.Schedule?.Record.Done is not { } own ? 0
        : saved.PeersOf(data).Select(peer => own.AtMs - peer.Schedule!.Record.Done?.AtMs ?? 0).Append(0).Max();
}

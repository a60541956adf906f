using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Backups;

namespace Orchestrator.Cli.Backups;

/// <summary>Shows the age of the newest backup of all data.</summary>
internal static class DataBackupTable
{
    public static Table Of(IEnumerable<DataBackup> all, TimeProvider time)
    {
        var table = new Table("DATA", "NEWEST BACKUP", "NOTE");
        foreach (var data in all)
            table.Add(
                DataBackups.NameOf(data), data.NewestMs > 0 ? $"{Text.Age(data.NewestMs, time)} ago" : "none",
                NoteOf(data));
        return table;
    }

    private static string NoteOf(DataBackup data) => data switch
    {
        { Error.Length: > 0 } => data.Error,
        { Gap: BackupGap.None, IsUnused: true } => "no service uses it, so it needs only one backup",
        { Gap: BackupGap.None, LaterMs: > 0 } =>
            $"saved {Amount.Time(data.LaterMs)} later than other data of its stack",
        _ => DataBackups.Describe(data.Gap),
    };
}

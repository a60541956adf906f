using Orchestrator.Model.Images;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Backups;

/// <summary>Keeps the records of the data that was saved before applies.</summary>
public static class DataSaves
{
    /// <summary>Returns the saved volumes whose snapshots and backups no retention may delete.</summary>
    public static IEnumerable<SavedVolume> Kept(ClusterState state, long nowMs) =>
        from history in state.Histories.Values
        from apply in history.Applies
        where nowMs - apply.Saved?.AtMs < UpdateRecords.SnapshotKeptMs
        from volume in apply.Saved.Volumes
        select volume;

    public static IEnumerable<UpdateSnapshot> SnapshotsIn(IEnumerable<SavedVolume> volumes) => volumes
        .Where(volume => volume.Snapshot.Length > 0)
        .Select(volume => new UpdateSnapshot { Volume = volume.Name, Name = volume.Snapshot });

    /// <summary>Returns a text such as "shop_data in a snapshot and /srv/files in the trash".</summary>
    public static string Describe(DataSave save) => string.Join(" and ", save.Volumes
        .GroupBy(each => each.Snapshot.Length > 0 ? "a snapshot" : each.Backup.Length > 0 ? "a backup" : "the trash")
        .Select(way => $"{string.Join(", ", way.Select(volume => volume.Name).Distinct())} in {way.Key}"));

    public static string CommandFor(string stack) => $"`orc rollback {stack}/ --with-data`";

    // Docker's clients send one apply in several parts, and the data from before its first part counts.
    internal static Refusal? Note(Draft draft, NoteSave note)
    {
        if (draft.Histories.GetValueOrDefault(note.Stack)?.Clone() is not { } history)
            return null;
        var apply = history.Applies.LastOrDefault(each =>
            note.Number > 0 ? each.Number == note.Number : each.Revision == draft.Revision && each.Saved is null);
        apply?.Saved = note.Save.Clone();
        draft.Put(note.Stack, history);
        return null;
    }
}

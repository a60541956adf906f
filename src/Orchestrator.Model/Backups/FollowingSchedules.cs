using Orchestrator.Model.State;

namespace Orchestrator.Model.Backups;

/// <summary>Lets a schedule follow its data to another node or name. Its backups keep their names, so the earlier ones
/// can still be restored.</summary>
internal static class FollowingSchedules
{
    /// <summary>Runs at the end of each change, so that it covers moves, failovers and renames alike.</summary>
    public static void Follow(Draft draft)
    {
        if (draft.Level < FormatLevel.Fifth || draft.Cluster is not { VolumeSchedules.Count: > 0 })
            return;
        foreach (var volume in draft.EditedVolumes)
            Edit(draft, schedule => schedule.Volume == volume.Name ? FindSuccessor(draft, volume, schedule) : null);
    }

    public static void RenameStack(Draft draft, string from, string to) => Edit(draft, schedule =>
        schedule.Service.StartsWith($"{from}/", StringComparison.Ordinal)
            ? new VolumeSchedule(schedule) { Service = to + schedule.Service[from.Length..] } : null);

    private static VolumeSchedule? FindSuccessor(Draft draft, Volume volume, VolumeSchedule schedule)
    {
        string HostnameOf(VolumeCopy copy) => draft.Node(copy.NodeId)?.Hostname ?? copy.RemovedNode;
        var copies = volume.Copies.Where(copy => schedule.Node.Length == 0 || HostnameOf(copy) == schedule.Node)
            .OrderBy(copy => copy.LeftBehind).ToList();
        var (name, node) = copies switch
        {
            [{ CopiedTo: { Length: > 0 } to }, ..] => (to, schedule.Node),
            [{ LeftBehind: true, Identity: { } identity }, ..] when schedule.Node.Length > 0 && volume.Copies
                .FirstOrDefault(c => !c.LeftBehind && c.Identity?.Id == identity.Id) is { } next =>
                (volume.Name, HostnameOf(next)),
            _ => (schedule.Volume, schedule.Node),
        };
        var stored = VolumeSchedules.AsStored(schedule);
        return VolumeSchedules.Find(draft.Cluster!, name, node) is not null ? null : new VolumeSchedule(schedule)
        {
            Volume = name, Node = node, StoredVolume = stored.Volume, StoredNode = stored.Node,
        };
    }

    private static void Edit(Draft draft, Func<VolumeSchedule, VolumeSchedule?> change)
    {
        var edits = (draft.Cluster?.VolumeSchedules ?? []).Select(old => (Old: old, Next: change(old))).ToList();
        if (edits.TrueForAll(edit => edit.Next is null))
            return;
        var cluster = draft.Cluster!.Clone();
        cluster.VolumeSchedules.Clear();
        cluster.VolumeSchedules.Add(edits.Select(edit => edit.Next ?? edit.Old)
            .OrderBy(each => each.Volume, StringComparer.Ordinal).ThenBy(each => each.Node, StringComparer.Ordinal));
        draft.Put(cluster);
    }
}

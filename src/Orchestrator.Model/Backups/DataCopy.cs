using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Backups;

/// <summary>The data that a volume or a path has on one node. It includes that of the paths within it.</summary>
public sealed record DataCopy(Volume Volume, VolumeCopy Copy, string Hostname)
{
    public VolumeSchedule? Schedule { get; init; }

    /// <summary>The slots whose services still mount the data.</summary>
    internal IReadOnlyList<DataMount> Mounts { get; init; } = [];

    public bool IsUnused => Mounts.Count == 0;

    /// <summary>True if all nodes reach the same files. The copy then only names the node that reads them.</summary>
    public bool IsShared => Copy.Kind == PathKind.PathShared;

    public bool IsLeftOut => IsUnused ? Copy.Users.Count > 0 && Copy.Users.All(user => user.SkipsBackups)
        : Mounts.All(mount => mount.IsLeftOut);

    /// <summary>The reason why the schedule of the cluster does not save the data.</summary>
    public BackupGap Exemption =>
        PreviewNames.IsPreview(Volume.Stack) ? BackupGap.Preview
        : IsLeftOut ? BackupGap.LeftOut
        : !IsUnused && Mounts.All(mount => mount.TieOf(Volume.Name) == DataTie.Ephemeral) ? BackupGap.Ephemeral
        : BackupGap.None;

    /// <summary>Has the meaning of <see cref="ClusterBackupReport.LastUse"/>, and is 0 while the data is in use.
    /// </summary>
    public ulong LastUse => IsUnused ? UseRecords.LastWritten(Copy) + 1 : 0;

    /// <summary>True if the data is unused, and either has its last backup or can get none.</summary>
    internal bool IsDone => IsUnused
        && (Schedule?.Record.Done?.LastUse == LastUse || Copy.IsMissing || Copy.Kind == PathKind.PathDevice);

    /// <summary>The name for commands. It has the node only if the volume has several copies.</summary>
    public string Name => Volume.Copies.Count(each => !each.LeftBehind) > 1
        ? $"{Volume.PresentName()}@{Hostname}" : Volume.PresentName();

    /// <summary>The stack with whose other data this is saved.</summary>
    public string Stack => WritingStacks.Contains(Volume.Stack) ? Volume.Stack
        : WritingStacks.Order(StringComparer.Ordinal).FirstOrDefault(Volume.Stack);

    /// <summary>True if a writer looks like a database server. This guess decides only the order of backups.</summary>
    public bool IsOfDatabase => Mounts.Any(mount => mount.Writes && DatabasePaths.AreWrittenBy(mount.Service.Spec));

    internal IEnumerable<string> WritingStacks =>
        Mounts.Where(mount => mount.Writes).Select(mount => mount.Service.Stack).Distinct();

    internal IEnumerable<string> Writers => Mounts.Where(mount => mount.Writes).Select(mount => mount.Service.Id);

    // A file server may have far more than fits on a node, and its failure must not cost the other data its backups.
    private bool StandsApart => IsShared && !IsOfDatabase;

    internal bool HasWriterOf(DataCopy other) =>
        Copy.NodeId == other.Copy.NodeId && !StandsApart && !other.StandsApart && Mounts.Any(own => own.Writes
            && other.Mounts.Any(its => its.Writes && (its.Service.Id, its.Slot) == (own.Service.Id, own.Slot)));
}

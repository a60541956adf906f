using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Backups;

/// <summary>The data that a volume or a path has on one node. It includes that of the paths within it.</summary>
public sealed record DataCopy(Volume Volume, VolumeCopy Copy, string Hostname)
{
    public VolumeSchedule? Schedule { get; init; }

    /// <summary>The slots whose services still mount the data.</summary>
    internal IReadOnlyList<DataMount> Mounts { get; init; } = [];

    public bool IsLeftOut => Mounts.Count > 0 && Mounts.All(mount => mount.IsLeftOut);

    /// <summary>The reason why the schedule of the cluster does not save the data, even if it saves everything.
    /// </summary>
    public BackupGap Exemption =>
        PreviewNames.IsPreview(Volume.Stack) ? BackupGap.Preview
        : IsLeftOut ? BackupGap.LeftOut
        : Copy.Kind == PathKind.PathChangedFile && DataPaths.IsPath(Volume.Name) ? BackupGap.SingleFile
        : Mounts.Count == 0 ? BackupGap.Unused
        : Mounts.All(mount => mount.TieOf(Volume.Name) == DataTie.Ephemeral) ? BackupGap.Ephemeral
        : BackupGap.None;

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

    internal bool HasWriterOf(DataCopy other) => Copy.NodeId == other.Copy.NodeId && Mounts.Any(own =>
        own.Writes && other.Mounts.Any(its => its.Writes && (its.Service.Id, its.Slot) == (own.Service.Id, own.Slot)));
}

using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Volumes;

/// <summary>Finds files on a node that two replicas of one slot, such as db.1, must not write to at the same time. For
/// example, two database servers would destroy each other's data. Replicas of other slots and services share volumes on
/// purpose. If a service was removed, any replica that starts on its volume is treated as a successor, because the
/// service may have been renamed.</summary>
public static class SoleUse
{
    // These file systems are made for several machines, so they allow several writers.
    private static readonly string[] s_sharedTypes = ["nfs", "nfs4", "cifs", "smb3", "ceph", "glusterfs", "9p", "virtiofs", "lustre", "beegfs", "gfs2", "ocfs2", "afs"];

    // Paths with devices and sockets. They contain no data that two replicas could damage.
    private static readonly string[] s_systemPaths = ["/dev", "/proc", "/sys", "/run", "/var/run"];

    /// <summary>Returns whether two replicas of one slot must not run at once on one node, because they would write to
    /// the same files.</summary>
    public static bool IsNeededBy(ServiceSpec spec) => !spec.VolumeOverlap && Mounts(spec).Any();

    /// <summary>Returns the mounts to which only one replica of a slot may write at a time.</summary>
    public static IEnumerable<MountSpec> Mounts(ServiceSpec spec) => spec.Container is not { } container ? []
        : container.Mounts.Concat(container.UnnamedVolumes.Where(path => container.Mounts.All(m => m.Target != path)).Select(path => new MountSpec { Target = path })).Where(IsWritableHere);

    /// <summary>Returns a file or volume that both replicas would write to, or null if they may run together.</summary>
    /// <param name="next">The replica that is to start on a node.</param>
    /// <param name="before">The replica that runs on the node already.</param>
    /// <param name="isForgotten">True if the cluster has no record of <paramref name="before"/> any more. It may then
    /// have had the same slot, so <paramref name="next"/> must not write to its files at the same time.</param>
    public static string? Clash(Assignment next, Assignment before, bool isForgotten = false)
    {
        // The replica of a removed service can be the one that starts, if it had to wait until after the rename.
        var isSuccessor = isForgotten || before.ServiceRemoved || next.ServiceRemoved
            || (next.ServiceId == before.ServiceId && next.Slot == before.Slot);
        return next.ReplicaId == before.ReplicaId || (next.Spec.VolumeOverlap && before.Spec.VolumeOverlap) || !isSuccessor
            ? null
            : Files(next).FirstOrDefault(file => Files(before).Any(other => DataPaths.Overlap(file, other)));
    }

    // The spec of an assignment already has the names of the slot's own volumes, such as "data.1". So the number of the
    // slot must not be added again.
    private static IEnumerable<string> Files(Assignment replica) => Mounts(replica.Spec).Select(m =>
        VolumeNames.Of(replica.Stack, m) ?? (m.Type == MountType.Bind ? m.Source : VolumeNames.OfSlot(replica.Stack, replica.Service, replica.Slot, m.Target)));

    private static bool IsWritableHere(MountSpec mount) => mount switch
    {
        { ReadOnly: true } or { Ephemeral: true } or { SharedVolume: true } => false,
        { Type: MountType.Bind } => !s_systemPaths.Any(p => DataPaths.IsWithin(mount.Source, p))
            && !mount.Source.EndsWith(".sock", StringComparison.Ordinal),
        { Type: MountType.Volume } => !IsShared(mount.DriverOptions.GetValueOrDefault("type", "")),
        _ => false,
    };

    private static bool IsShared(string fileSystem) => s_sharedTypes.Contains(fileSystem) || fileSystem.StartsWith("fuse", StringComparison.Ordinal);
}

using Orchestrator.Engine.Volumes;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Agent.Volumes;

/// <summary>Describes the cluster's volumes on this machine, so that the servers can recognize them after a restore or
/// a new join.</summary>
internal static class StoredVolumes
{
    private const int FormerIdsMost = 16;

    public static IEnumerable<StoredVolume> Named(VolumeStore volumes) =>
        from name in volumes.Names
        let info = volumes.Find(name)
        where info is { Unfilled: false, Source: null } && (info.OfCluster || info.Stamp is not null)
        select new StoredVolume
        {
            Name = name, Arrival = info.Arrival ?? "", CreatedMs = info.CreatedAtUnixMs,
            Identity = FileIdentities.IdentityOf(info.Stamp),
        };

    public static IEnumerable<StoredVolume> Paths(VolumeStore volumes) =>
        from path in volumes.Paths.All
        where path.Inode != 0
        select new StoredVolume
        {
            Name = path.Path, Arrival = path.Arrival ?? "", CreatedMs = path.CreatedAtUnixMs,
            Identity = FileIdentities.IdentityOf(path.Stamp),
        };

    /// <summary>Adds the node's id to a list beside the volumes, and returns the earlier ids.</summary>
    public static IReadOnlyList<string> RecordId(VolumeStore volumes, string nodeId)
    {
        string[] known = [];
        try
        {
            known = File.Exists(volumes.NodeIdsFile) ? File.ReadAllLines(volumes.NodeIdsFile) : [];
            if (!known.Contains(nodeId))
                AtomicFile.Write(volumes.NodeIdsFile, System.Text.Encoding.UTF8.GetBytes(
                    string.Concat(known.TakeLast(FormerIdsMost).Append(nodeId).Select(id => id + "\n"))));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // An agent must start with a full disk. The servers then recognize the machine by its hostname.
        }
        return [.. known.Where(id => id != nodeId).TakeLast(FormerIdsMost)];
    }
}

using Orchestrator.Linux.Cgroups;

namespace Orchestrator.Engine.Containers;

/// <summary>Tells whether the kernel can share the time of a disk by weights, which needs a scheduler such as BFQ.
/// </summary>
public static class DiskWeights
{
    // The root cgroup has no weight, but it has other files of the same schedulers.
    private static readonly string[] Signs =
        ["blkio.weight", "blkio.bfq.weight", "blkio.bfq.io_serviced", "io.weight", "io.bfq.weight", "io.cost.qos"];

    public static bool AreSupported()
    {
        var layout = CgroupLayout.Read();
        return (layout.Find("blkio") ?? layout.Find("io"))?.Hierarchy.MountPoint is { } root
            && Directory.GetDirectories(root).Prepend(root)
                .Any(group => Signs.Any(file => File.Exists(Path.Combine(group, file))));
    }
}

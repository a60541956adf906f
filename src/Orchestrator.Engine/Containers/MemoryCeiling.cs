using System.Globalization;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;

namespace Orchestrator.Engine.Containers;

/// <summary>Limits the memory of all containers together, so that they cannot take that of the machine's own
/// programs.</summary>
internal static class MemoryCeiling
{
    /// <summary>Sets the limit of a parent cgroup, if it exists. A limit that the user has set is never
    /// raised.</summary>
    /// <param name="layout">The cgroup hierarchies of this machine.</param>
    /// <param name="path">The path of the cgroup.</param>
    /// <param name="bytes">The limit, or 0 for none.</param>
    /// <returns>The reason why the limit is not in force, or null.</returns>
    public static string? Ensure(CgroupLayout layout, string path, long bytes)
    {
        if (layout.Find("memory") is not var (hierarchy, isUnified))
            return bytes > 0 ? "the kernel has no memory controller" : null;
        var directory = hierarchy.Directory(path);
        var file = directory + (isUnified ? "/memory.max" : "/memory.limit_in_bytes");
        try
        {
            var present = long.TryParse(FileSystem.ReadText(file), CultureInfo.InvariantCulture, out var limit)
                ? limit : long.MaxValue;
            var isOurs = Cgroup.WasMadeOnTheWay(directory);
            if (isOurs || (bytes > 0 && bytes < present))
                FileSystem.WriteText(file, bytes > 0 ? $"{bytes}" : isUnified ? "max" : "-1");
            return null;
        }
        catch (LinuxException e)
        {
            return bytes > 0 && Directory.Exists(directory) ? e.Message : null;
        }
    }
}

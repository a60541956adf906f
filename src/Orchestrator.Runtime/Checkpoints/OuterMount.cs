using Orchestrator.Linux;
using Orchestrator.Oci.Runtime;
using Orchestrator.Runtime.Planning;

namespace Orchestrator.Runtime.Checkpoints;

/// <summary>A mount that shows files of the host. Criu saves only its key, and gets its source at a restore.</summary>
internal sealed record OuterMount(string Destination, string Source, bool IsMask = false)
{
    /// <summary>The destination without the characters that separate the parts of criu's options.</summary>
    public string Key => Convert.ToHexString(System.Text.Encoding.UTF8.GetBytes(Destination));

    public static List<OuterMount> All(RuntimeConfig config, LaunchFacts facts)
    {
        var all = config.Mounts.SelectMany(mount => Of(mount, facts)).ToList();
        all.AddRange(config.Linux.MaskedPaths.Select(path => new OuterMount(path, "/dev/null", IsMask: true)));
        if (InitSteps.IsAskedFor(config))
            all.Add(new(InitSteps.Path, facts.Program));
        return all;
    }

    /// <summary>Returns the destination without the image's links, or null if the process has no such mount.</summary>
    public string? FindIn(int pid)
    {
        using var root = FileSystem.Open($"/proc/{pid}/root", OpenFlags.Path | OpenFlags.Directory);
        using var found = FileSystem.FindInRoot(root, Destination.TrimStart('/'), OpenFlags.Path);
        // An empty tmpfs masks a directory, and criu saves that itself.
        return found is null || (IsMask && FileSystem.Status(found).Kind == FileKind.Directory) ? null
            : new FileInfo($"/proc/self/fd/{found.Number()}").LinkTarget;
    }

    private static IEnumerable<OuterMount> Of(MountConfig mount, LaunchFacts facts)
    {
        if (MountOptions.Parse(mount, "mounts").IsBind)
            return [new(mount.Destination, MountSteps.SourcePath(mount, "mounts", facts))];
        if (mount.Type != "cgroup")
            return [];
        if (facts.Cgroups is { V1.Count: 0, Unified: { } unified })
            return [new(mount.Destination, unified.Directory(facts.CgroupPath))];
        return facts.Cgroups.V1.Select(hierarchy => new OuterMount(
            $"{mount.Destination}/{Path.GetFileName(hierarchy.MountPoint)}", hierarchy.Directory(facts.CgroupPath)));
    }
}

namespace Orchestrator.Engine.Containers;

/// <summary>The settings of a <see cref="ContainerEngine"/>.</summary>
/// <param name="DataDirectory">The directory for data that must survive a reboot. Its subdirectory containers/ has the
/// containers' bundles, writable layers and logs, and volumes/ has the volumes.</param>
/// <param name="RunDirectory">The directory for data that may be lost at a reboot. Its subdirectory runtime/ has the
/// runtime's state.</param>
/// <param name="RuntimePath">The path of the program `orc-runtime`.</param>
/// <param name="CgroupParent">The parent of the containers' cgroups.</param>
public sealed record EngineOptions(string DataDirectory, string RunDirectory, string RuntimePath, string CgroupParent = "orchestrator")
{
    /// <summary>The size in bytes at which a container's log file is rotated.</summary>
    public long LogBytesMax { get; init; } = 10 * 1024 * 1024;

    /// <summary>The largest number of files of a container's log.</summary>
    public int LogFilesMax { get; init; } = 3;

    /// <summary>
    /// The parent cgroup of containers that must not slow down others, such as build steps. It is beside
    /// <see cref="CgroupParent"/> and not inside, because the kernel compares priorities only between cgroups with the
    /// same parent.
    /// </summary>
    public string IdleCgroupParent => IdleCgroupParentOf(CgroupParent);

    /// <summary>The memory that all containers may use together. 0 means no limit, and null leaves it as it
    /// is.</summary>
    public long? MemoryBytes { get; init; }

    /// <summary>The size of the pool's file. 0 means that it grows with its content.</summary>
    public long PoolBytes { get; init; }

    /// <summary>The OOM score of containers that set none. With null, they inherit that of this process.</summary>
    public int? OomScore { get; init; }

    /// <summary>The directories in which runsc is searched.</summary>
    public string SearchPath { get; init; } = Environment.GetEnvironmentVariable("PATH") ?? "";

    public static string IdleCgroupParentOf(string cgroupParent) => cgroupParent + "-builds";

    internal string CgroupPathOf(string container, bool isIdle) =>
        $"/{(isIdle ? IdleCgroupParent : CgroupParent)}/{container}";

    internal string Containers => Path.Combine(DataDirectory, "containers");
    internal string Volumes => Path.Combine(DataDirectory, "volumes");
    internal string RuntimeRoot => Path.Combine(RunDirectory, "runtime");
}

namespace Orchestrator.Engine.Stats;

/// <summary>The counters of a container that only monitoring tools read.</summary>
/// <param name="Memory">The lines of memory.stat, whose names depend on the version of cgroups.</param>
/// <param name="MemoryBytes">The used memory with all file cache.</param>
/// <param name="Interfaces">The sixteen numbers of /proc/net/dev for each interface.</param>
public sealed record UsageDetails(
    IReadOnlyDictionary<string, long> Memory, long MemoryBytes, IReadOnlyDictionary<string, long[]> Interfaces)
{
    public static UsageDetails None { get; } =
        new UsageDetails(new Dictionary<string, long>(), 0, new Dictionary<string, long[]>());

    public long UserNs { get; init; }

    public long KernelNs { get; init; }

    public long Periods { get; init; }

    public long ThrottledPeriods { get; init; }

    public long ThrottledNs { get; init; }

    /// <summary>The time on each processor. Only cgroup version 1 counts it.</summary>
    public IReadOnlyList<long> ProcessorNs { get; init; } = [];

    public long PeakMemoryBytes { get; init; }

    /// <summary>Counts how often the memory has reached its limit.</summary>
    public long MemoryFailures { get; init; }

    public long Threads { get; init; }

    /// <summary>The limit of threads, or 0 for none.</summary>
    public long MaxThreads { get; init; }

    public IReadOnlyList<DiskCounter> DiskBytes { get; init; } = [];

    public IReadOnlyList<DiskCounter> DiskOperations { get; init; } = [];
}

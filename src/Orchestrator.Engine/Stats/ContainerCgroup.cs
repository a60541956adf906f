using System.Globalization;
using Orchestrator.Linux.Cgroups;

namespace Orchestrator.Engine.Stats;

/// <summary>Reads the resource usage of a running container from its cgroup, and freezes it.</summary>
public sealed class ContainerCgroup
{
    private readonly CgroupLayout _layout = CgroupLayout.Read();
    private readonly Cgroup _group;

    private readonly CgroupFreezer _freezer;

    internal ContainerCgroup(string path)
    {
        _group = new Cgroup(_layout, path);
        _freezer = new CgroupFreezer(_layout, _group);
    }

    public IReadOnlySet<int> Processes => _group.Processes();

    /// <summary>Freezes the container, and completes when all its processes are frozen.</summary>
    /// <exception cref="ContainerException">A process is blocked in the kernel, so all processes were thawed again. Or
    /// the machine cannot freeze cgroups.</exception>
    public async Task FreezeAsync()
    {
        try
        {
            await Task.Run(_freezer.Freeze);
        }
        catch (IOException e)
        {
            throw new ContainerException($"it cannot be paused: {e.Message}", e);
        }
    }

    /// <inheritdoc cref="Cgroup.HasMetMemoryLimit"/>
    public bool HasMetMemoryLimit() => _group.HasMetMemoryLimit();

    public void Thaw() => _freezer.Thaw();

    public bool IsFrozen => _freezer.IsFrozen;

    /// <summary>Reads the current usage. The network traffic is read by <paramref name="pid"/>, a process in the
    /// container's network namespace.</summary>
    public ContainerUsage Usage(int pid)
    {
        var (received, sent) = Traffic(pid);
        var (read, written) = BlockIo();
        return new ContainerUsage(CpuNs(), Memory(), Limit(), received, sent, read, written, Processes.Count);
    }

    public UsageDetails Details(int pid)
    {
        var (cpu, isSplit) = (_group.FilePath("cpu", "cpu.stat"), _layout.Find("cpuacct") is { IsUnified: false });
        var memory = Lines(_group.FilePath("memory", "memory.stat")).Select(line => line.Split(' '))
            .Where(pair => pair.Length == 2 && long.TryParse(pair[1], out _))
            .ToDictionary(pair => pair[0], pair => long.Parse(pair[1], CultureInfo.InvariantCulture));
        var used = ReadLong("memory", IsUnifiedMemory ? "memory.current" : "memory.usage_in_bytes");
        return new UsageDetails(memory, used, Interfaces(pid))
        {
            UserNs = isSplit ? ReadLong("cpuacct", "cpuacct.usage_user") : Field(cpu, "user_usec") * 1000,
            KernelNs = isSplit ? ReadLong("cpuacct", "cpuacct.usage_sys") : Field(cpu, "system_usec") * 1000,
            Periods = Field(cpu, "nr_periods"), ThrottledPeriods = Field(cpu, "nr_throttled"),
            ThrottledNs = Field(cpu, "throttled_time") + (Field(cpu, "throttled_usec") * 1000),
            ProcessorNs = [.. Lines(_group.FilePath("cpuacct", "cpuacct.usage_percpu"))
                .SelectMany(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                .Select(time => long.Parse(time, CultureInfo.InvariantCulture))],
            PeakMemoryBytes = ReadLong("memory", IsUnifiedMemory ? "memory.peak" : "memory.max_usage_in_bytes"),
            MemoryFailures = IsUnifiedMemory ? Field(_group.FilePath("memory", "memory.events"), "oom")
                : ReadLong("memory", "memory.failcnt"),
            Threads = ReadLong("pids", "pids.current"), MaxThreads = ReadLong("pids", "pids.max"),
            DiskBytes = [.. Disks("bytes", "io_service_bytes")], DiskOperations = [.. Disks("ios", "io_serviced")],
        };
    }

    /// <summary>Returns only the CPU time since the start and the used memory, which can be read fast.</summary>
    public (long CpuNs, long MemoryBytes) Load() => (CpuNs(), Memory());

    /// <summary>Returns the memory without any file cache. Shared memory counts, because the kernel cannot drop it.
    /// </summary>
    public long HeldBytes()
    {
        var file = _group.FilePath("memory", "memory.stat");
        return IsUnifiedMemory ? Field(file, "anon") + Field(file, "shmem")
            : Field(file, "total_rss") + Field(file, "total_shmem");
    }

    /// <summary>Returns the CPU time since the start.</summary>
    public long CpuNs() => _layout.Find("cpuacct") is { IsUnified: false }
        ? ReadLong("cpuacct", "cpuacct.usage")
        : Field(_group.FilePath("cpu", "cpu.stat"), "usage_usec") * 1000;

    private bool IsUnifiedMemory => _layout.Find("memory") is { IsUnified: true };

    private long Memory()
    {
        var used = ReadLong("memory", IsUnifiedMemory ? "memory.current" : "memory.usage_in_bytes");
        var droppable = Field(_group.FilePath("memory", "memory.stat"), IsUnifiedMemory ? "inactive_file" : "total_inactive_file");
        return Math.Max(0, used - droppable);
    }

    private long Limit()
    {
        var limit = ReadLong("memory", IsUnifiedMemory ? "memory.max" : "memory.limit_in_bytes");
        // Cgroup version 1 has no word for "no limit". It shows the largest possible number instead, so return 0 for
        // that.
        return limit >= long.MaxValue >> 1 ? 0 : limit;
    }

    private (long Read, long Written) BlockIo()
    {
        var bytes = Disks("bytes", "io_service_bytes")
            .ToLookup(counter => counter.Operation, counter => counter.Value, StringComparer.OrdinalIgnoreCase);
        return (bytes["read"].Sum(), bytes["write"].Sum());
    }

    private IEnumerable<DiskCounter> Disks(string unit, string fileOfVersion1) =>
        _layout.Find("io") is { IsUnified: true }
            ? DiskCounter.ParseVersion2(Lines(_group.FilePath("io", "io.stat")), unit)
            : DiskCounter.ParseVersion1(Lines(_group.FilePath("blkio", $"blkio.throttle.{fileOfVersion1}")));

    private static (long Received, long Sent) Traffic(int pid)
    {
        var devices = Interfaces(pid).Values;
        return (devices.Sum(device => device[0]), devices.Sum(device => device[8]));
    }

    private static Dictionary<string, long[]> Interfaces(int pid) => Lines($"/proc/{pid}/net/dev")
        .Select(line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
        .Where(fields => fields is [not "lo", [>= '0' and <= '9', ..], ..])
        .ToDictionary(
            fields => fields[0],
                fields => Array.ConvertAll(fields[1..], n => long.Parse(n, CultureInfo.InvariantCulture)));

    private long ReadLong(string controller, string file) =>
        Lines(_group.FilePath(controller, file)).FirstOrDefault() is { } text && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value) ? value : 0;

    private static long Field(string? file, string name) =>
        Lines(file).Select(l => l.Split(' ')).Where(f => f.Length == 2 && f[0] == name).Select(f => long.Parse(f[1], CultureInfo.InvariantCulture)).FirstOrDefault();

    // The container may end at any time, so missing files are no error.
    private static string[] Lines(string? file)
    {
        try
        {
            return file is null ? [] : File.ReadAllLines(file);
        }
        catch (IOException)
        {
            return [];
        }
    }
}

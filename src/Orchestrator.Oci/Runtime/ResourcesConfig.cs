using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orchestrator.Oci.Runtime;

/// <summary>The object linux.resources of config.json, which the command <c>update</c> also accepts on its own. Names
/// and units are those of the specification, which follows version 1 of cgroups.</summary>
public sealed record ResourcesConfig
{
    public IReadOnlyList<DeviceRule> Devices { get; set; } = [];
    public MemoryResources? Memory { get; set; }
    public CpuResources? Cpu { get; set; }
    public PidsResources? Pids { get; set; }
    [JsonPropertyName("blockIO")] public BlockIoResources? BlockIo { get; set; }
    public IReadOnlyList<HugepageLimit> HugepageLimits { get; set; } = [];
    public NetworkResources? Network { get; set; }

    /// <summary>The limits by the name of the adapter, such as <c>mlx5_1</c>.</summary>
    public IReadOnlyDictionary<string, RdmaResources> Rdma { get; set; } = new Dictionary<string, RdmaResources>();

    /// <summary>The values for files of cgroup version 2, by the name of the file, such as <c>memory.high</c>. They are
    /// written unchanged.</summary>
    public IReadOnlyDictionary<string, string> Unified { get; set; } = new Dictionary<string, string>();

    /// <exception cref="JsonException">The text is not a valid linux.resources; the message names the
    /// field.</exception>
    public static ResourcesConfig Parse(ReadOnlySpan<byte> json) =>
        ConfigReader.Parse(json, ResourcesConfigReader.Resources);

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, RuntimeJson.Default.ResourcesConfig);
}

public sealed record DeviceRule
{
    public bool Allow { get; set; }
    public string? Type { get; set; }
    public long? Major { get; set; }
    public long? Minor { get; set; }
    public string? Access { get; set; }
}

/// <summary>Memory limits in bytes; -1: no limit.</summary>
public sealed record MemoryResources
{
    public long? Limit { get; set; }
    public long? Reservation { get; set; }

    /// <summary>The limit of memory and swap together.</summary>
    public long? Swap { get; set; }

    /// <summary>This is ignored, because the kernel no longer supports it.</summary>
    public long? Kernel { get; set; }
    public long? KernelTCP { get; set; }
    public ulong? Swappiness { get; set; }
    public bool? DisableOOMKiller { get; set; }
    public bool? UseHierarchy { get; set; }

    /// <summary>Refuses a limit below the current use. The kernel would kill processes to reach it.</summary>
    public bool? CheckBeforeUpdate { get; set; }
}

public sealed record CpuResources
{
    public ulong? Shares { get; set; }

    /// <summary>The CPU time in each period, in microseconds.</summary>
    public long? Quota { get; set; }
    public ulong? Burst { get; set; }
    public ulong? Period { get; set; }
    public long? RealtimeRuntime { get; set; }
    public ulong? RealtimePeriod { get; set; }
    public string? Cpus { get; set; }
    public string? Mems { get; set; }
    public long? Idle { get; set; }
}

public sealed record PidsResources
{
    public long Limit { get; set; }
}

public sealed record BlockIoResources
{
    public ushort? Weight { get; set; }
    public ushort? LeafWeight { get; set; }
    public IReadOnlyList<WeightDevice> WeightDevice { get; set; } = [];
    public IReadOnlyList<ThrottleDevice> ThrottleReadBpsDevice { get; set; } = [];
    public IReadOnlyList<ThrottleDevice> ThrottleWriteBpsDevice { get; set; } = [];
    public IReadOnlyList<ThrottleDevice> ThrottleReadIOPSDevice { get; set; } = [];
    public IReadOnlyList<ThrottleDevice> ThrottleWriteIOPSDevice { get; set; } = [];
}

public sealed record WeightDevice
{
    public long Major { get; set; }
    public long Minor { get; set; }
    public ushort? Weight { get; set; }
    public ushort? LeafWeight { get; set; }
}

/// <summary>The limit of a device; a rate of 0: no limit.</summary>
public sealed record ThrottleDevice
{
    public long Major { get; set; }
    public long Minor { get; set; }
    public ulong Rate { get; set; }
}

public sealed record HugepageLimit
{
    /// <summary>The size in the kernel's notation: <c>64KB</c>, <c>2MB</c> or <c>1GB</c>.</summary>
    public string PageSize { get; set; } = "";
    public ulong Limit { get; set; }
}

public sealed record NetworkResources
{
    public uint? ClassID { get; set; }
    public IReadOnlyList<InterfacePriority> Priorities { get; set; } = [];
}

public sealed record InterfacePriority
{
    public string Name { get; set; } = "";
    public uint Priority { get; set; }
}

public sealed record RdmaResources
{
    public uint? HcaHandles { get; set; }
    public uint? HcaObjects { get; set; }
}

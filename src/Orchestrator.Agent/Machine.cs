using System.Net;
using System.Runtime.InteropServices;
using Orchestrator.Engine.Containers;
using Orchestrator.Local;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent;

/// <summary>Describes this machine for the scheduler.</summary>
internal static class Machine
{
    private const long LeastReserved = 128L << 20, MostReserved = 1L << 30;

    // The keeper and the process for HTTP routes share the limit, so it must leave room for them.
    private const long LeastCeiling = 128L << 20;

    public static NodeDescription Describe(AgentOptions options, IEnumerable<string>? servers = null)
    {
        var nanoCpus = options.NanoCpus > 0 ? options.NanoCpus : Environment.ProcessorCount * 1_000_000_000L;
        var memory = options.MemoryBytes > 0 ? options.MemoryBytes : MachineMemory.ReadBytes();
        var address = options.Address ?? IPAddress.Loopback;
        var reservedNanoCpus = Math.Min(nanoCpus, options.ReservedNanoCpus ?? 0);
        var reservedMemory = Math.Min(memory, options.ReservedMemoryBytes ?? (options.MemoryBytes > 0 ? 0 : Reserve(memory)));
        var gpus = MachineGpus.Find();
        var resources = options.Resources.ToDictionary();
        if (gpus.Gpus.Count > 0)
            resources.TryAdd(GpuAsks.Resource, gpus.Gpus.Count);
        return new()
        {
            Address = address.ToString(),
            DataAddress = options.DataAddress is { } data && !data.Equals(address) ? data.ToString() : "",
            DataPort = options.DataPort == Engine.Networks.OverlayDevices.VxlanPort ? 0 : options.DataPort,
            DataMtu = NodeAddress.MtuOf(options.DataAddress ?? address, servers ?? options.Servers),
            Ipv6 = Engine.Networks.Ipv6.IsHere,
            TakesChanges = true,
            PullsAhead = true,
            RelaysCalls = true,
            KnowsWireguard = true,
            RunsHooks = true,
            FillsVariables = true,
            ReachesVolumes = true,
            LimitsPorts = true,
            KnowsPreviews = true,
            ReadsGit = true,
            ReadsGitVariables = true,
            OutboundOnly = options.IsOutboundOnly,
            OwnAddresses = { NodeAddress.All().Select(a => a.ToString()).Order(StringComparer.Ordinal) },
            NanoCpus = nanoCpus - reservedNanoCpus,
            MemoryBytes = memory - reservedMemory,
            ReservedNanoCpus = reservedNanoCpus,
            ReservedMemoryBytes = reservedMemory,
            GenericResources = { resources },
            Gpus = { gpus.Gpus },
            DeviceNames = { gpus.Names },
            GpuObstacle = gpus.Obstacle,
            Os = "linux",
            Architecture = Architecture(RuntimeInformation.OSArchitecture),
            Version = typeof(Machine).Assembly.GetName().Version!.ToString(3),
            Kernel = File.ReadAllText("/proc/sys/kernel/osrelease").Trim(),
        };
    }

    /// <summary>Returns the memory that is reserved for the machine itself by default.</summary>
    public static long Reserve(long memoryBytes) => Math.Clamp(memoryBytes / 20, LeastReserved, MostReserved);

    /// <summary>Returns the memory that all containers may use together, or 0 for no limit. The option --memory alone
    /// concerns only the scheduler.</summary>
    public static long Ceiling(AgentOptions options, long machineBytes) => options.ReservedMemoryBytes switch
    {
        null => Math.Max(machineBytes / 2, machineBytes - Reserve(machineBytes)),
        0 => 0,
        { } reserved => Math.Max(
            LeastCeiling,
            Math.Min(machineBytes, options.MemoryBytes > 0 ? options.MemoryBytes : machineBytes) - reserved),
    };

    // Returns the name that OCI images use for the architecture.
    private static string Architecture(Architecture architecture) => architecture switch
    {
        System.Runtime.InteropServices.Architecture.X64 => "amd64",
        System.Runtime.InteropServices.Architecture.X86 => "386",
        var other => other.ToString().ToLowerInvariant(),
    };
}

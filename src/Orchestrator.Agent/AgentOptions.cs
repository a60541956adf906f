using System.Net;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Oci.Registry;
using Orchestrator.Transport;

namespace Orchestrator.Agent;

public sealed record AgentOptions
{
    public const long UsualLogHistoryBytes = 1 << 30;

    /// <summary>The directory for data that must survive a reboot: credentials, records, images, containers and
    /// volumes.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>The directory for data that a reboot may delete: the runtime's state and network namespaces.</summary>
    public required string RunDirectory { get; init; }

    public required string RuntimePath { get; init; }

    /// <summary>The address at which others reach this node. Null means the address that it uses to reach its
    /// servers.</summary>
    public IPAddress? Address { get; init; }

    /// <summary>The address for the containers' traffic between nodes. Null means <see cref="Address"/>.</summary>
    public IPAddress? DataAddress { get; init; }

    /// <summary>The UDP port on which this node receives the containers' traffic from other nodes.</summary>
    public ushort DataPort { get; init; } = OverlayDevices.VxlanPort;

    /// <summary>True if no other node can connect to this one, as behind a router at home.</summary>
    public bool IsOutboundOnly { get; init; }

    public required string Hostname { get; init; }

    /// <summary>The servers to join. A restarted agent finds them in its data directory.</summary>
    public IReadOnlyList<string> Servers { get; init; } = [];

    /// <summary>The join token. Only the first start of the agent on a machine needs a token.</summary>
    public JoinToken? Token { get; init; }

    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();
    public IReadOnlySet<string> InsecureRegistries { get; init; } = new HashSet<string>();
    public IReadOnlyList<RegistryMirror> RegistryMirrors { get; init; } = [];

    /// <summary>
    /// A program that restarts the daemons of this machine after an upgrade, or null if systemd restarts them.
    /// </summary>
    public string? RestartProgram { get; init; }

    /// <summary>The address at which Prometheus metrics are served, as HOST:PORT and without TLS.</summary>
    public string? Metrics { get; init; }

    /// <summary>The time for which the logs of removed replicas are kept.</summary>
    public TimeSpan LogHistory { get; init; } = TimeSpan.FromDays(7);

    public long LogHistoryBytes { get; init; } = UsualLogHistoryBytes;

    /// <summary>The size of the file for volumes with a standby. 0 means that it grows with its content.</summary>
    public long PoolBytes { get; init; }

    public DockerSettings Docker { get; init; } = new DockerSettings();

    /// <summary>The TCP port at which other nodes read images from this one. 0 means that the node shares no
    /// images.</summary>
    public ushort ImagePort { get; init; }

    /// <summary>Settings for the process that serves HTTP routes, as NAME=VALUE.</summary>
    public IReadOnlyList<string> HttpSettings { get; init; } = [];

    public string CgroupParent { get; init; } = "orchestrator";

    /// <summary>The CPU and memory of this machine that the scheduler may assign to containers. 0 means all of
    /// it.</summary>
    public long NanoCpus { get; init; }
    public long MemoryBytes { get; init; }

    /// <summary>
    /// The CPU and memory that the scheduler must leave to the machine's own programs. Null reserves no CPU. For
    /// memory, null reserves a twentieth, at least 128 MiB and at most 1 GiB, or nothing if <see cref="MemoryBytes"/>
    /// is set.
    /// </summary>
    public long? ReservedNanoCpus { get; init; }
    public long? ReservedMemoryBytes { get; init; }

    /// <summary>Returns whether the whole machine shuts down, so that the containers end with the agent.</summary>
    public Func<Task<bool>> IsShuttingDown { get; init; } = () => Task.FromResult(false);

    /// <summary>The clock that the agent's loops use. The simulator replaces it by a virtual one.</summary>
    public TimeProvider Time { get; init; } = BootTime.Provider;

    /// <summary>Countable resources that replicas may reserve, such as "gpu" with 2.</summary>
    public IReadOnlyDictionary<string, long> Resources { get; init; } = new Dictionary<string, long>();
}

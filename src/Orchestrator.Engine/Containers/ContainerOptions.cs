using System.Net;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Logs;
using Orchestrator.Oci.Runtime;

namespace Orchestrator.Engine.Containers;

/// <summary>The settings of a new container. If the entrypoint, command, user, working directory or stop signal is null
/// or empty, the image's value is used.</summary>
public sealed record ContainerOptions
{
    public required string Id { get; init; }
    public required StoredImage Image { get; init; }
    public IsolationLevel Isolation { get; init; }

    /// <summary>The entrypoint. An empty list removes that of the image. A list with elements replaces it, and also
    /// removes the image's command. Null means the image's entrypoint.</summary>
    public IReadOnlyList<string>? Entrypoint { get; init; }
    public IReadOnlyList<string>? Command { get; init; }

    /// <summary>Variables of the image that the container does not get.</summary>
    public IReadOnlyList<string> UnsetVariables { get; init; } = [];

    /// <summary>Environment variables. They replace variables of the image with the same name.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>The path of a <see cref="Keeping.SecretVariableFile"/>, or null. Its variables replace all others of
    /// their names, and it must exist for as long as the container may run.</summary>
    public string? SecretVariables { get; init; }

    /// <summary>The user of the container's process, as "uid", "uid:gid", "name" or "name:group".</summary>
    public string User { get; init; } = "";
    public string WorkingDirectory { get; init; } = "";

    /// <summary>The hostname. If it is empty, the container gets the first 12 characters of its id.</summary>
    public string Hostname { get; init; } = "";
    public IReadOnlyList<ContainerMount> Mounts { get; init; } = [];
    public ContainerLimits Limits { get; init; } = new();

    /// <summary>Capabilities to add to Docker's default ones: names such as "NET_ADMIN", or "ALL".</summary>
    public IReadOnlyList<string> AddCapabilities { get; init; } = [];
    public IReadOnlyList<string> DropCapabilities { get; init; } = [];
    public bool ReadOnly { get; init; }

    /// <summary>The source of the container's stdin. The default is /dev/null.</summary>
    public ContainerInput Input { get; init; }

    /// <summary>If true, stdin, stdout and stderr are connected to a new terminal (`docker run --tty`).</summary>
    public bool Terminal { get; init; }

    /// <summary>If true, process 1 of the container is a small init program, which reaps orphaned processes and
    /// forwards signals.</summary>
    public bool Init { get; init; }

    /// <summary>The signal that asks the container to stop, as "SIGTERM", "TERM" or a number.</summary>
    public string StopSignal { get; init; } = "";

    /// <summary>The time to stop before the container is killed. 0 means ten seconds, and a negative value means as
    /// long as it wants.</summary>
    public long StopGraceMs { get; init; }

    /// <summary>The network namespace to use. Null: the container gets a new one that has only the loopback
    /// device.</summary>
    public string? NetworkNamespace { get; init; }

    /// <summary>Additional entries for /etc/hosts. Those with the container's own addresses come first.</summary>
    public IReadOnlyList<HostEntry> Hosts { get; init; } = [];
    public DnsOptions Dns { get; init; } = new();
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>If true, the container gets all capabilities and devices. It has no seccomp filter, and no masked or
    /// read-only paths.</summary>
    public bool Privileged { get; init; }

    /// <summary>If true, programs in the container cannot gain privileges when they start, for example by a set-uid
    /// bit.</summary>
    public bool NoNewPrivileges { get; init; } = true;

    /// <summary>If true, the container has no seccomp filter, so it may use all system calls.</summary>
    public bool SeccompUnconfined { get; init; }

    /// <summary>If true, the container gets no AppArmor profile.</summary>
    public bool AppArmorUnconfined { get; init; }
    public IReadOnlyList<ResourceLimit> Ulimits { get; init; } = [];

    /// <summary>Kernel parameters by name, such as "net.core.somaxconn".</summary>
    public IReadOnlyDictionary<string, string> Sysctls { get; init; } = new Dictionary<string, string>();
    public IReadOnlyList<DeviceMapping> Devices { get; init; } = [];

    /// <summary>Additional groups of the container's process, as numbers or as names in the image's
    /// /etc/group.</summary>
    public IReadOnlyList<string> AddGroups { get; init; } = [];

    /// <summary>The size of /dev/shm. 0 means 64 MiB.</summary>
    public long ShmSizeBytes { get; init; }
    public string Domainname { get; init; } = "";
    public int OomScoreAdj { get; init; }

    /// <summary>Null means the runtime's usual one.</summary>
    public uint? Umask { get; init; }

    /// <summary>If true, mounts of the machine's time zone work as their authors mean them.</summary>
    public bool SuppliesZone { get; init; }

    /// <summary>If true, the container uses the machine's network, hosts file and hostname, and
    /// <see cref="NetworkNamespace"/> is ignored.</summary>
    public bool HostNetwork { get; init; }

    /// <summary>If true, the container uses the machine's pid namespace, so it sees all processes of the
    /// machine.</summary>
    public bool HostPids { get; init; }

    /// <summary>If true, the container uses the machine's IPC namespace, with its shared memory and message
    /// queues.</summary>
    public bool HostIpc { get; init; }

    /// <summary>If true, the container uses the machine's cgroup namespace, so its /sys/fs/cgroup shows the machine's
    /// cgroups.</summary>
    public bool HostCgroup { get; init; }

    /// <summary>If true, the container uses the machine's UTS namespace, and so its hostname. With the capability
    /// SYS_ADMIN, the container can also change it.</summary>
    public bool HostUts { get; init; }

    public GpuAccess Gpus { get; init; } = GpuAccess.None;

    /// <summary>Rules for devices that the container may use, such as "c 1:3 rwm", "b 8:* r" or "a *:* rwm". Unlike
    /// <see cref="Devices"/>, they create no device files in the container.</summary>
    public IReadOnlyList<string> DeviceRules { get; init; } = [];

    /// <summary>OCI annotations, which are written to config.json. Names that begin with "io.orchestrator." are
    /// reserved for the engine.</summary>
    public IReadOnlyDictionary<string, string> Annotations { get; init; } = new Dictionary<string, string>();

    /// <summary>The pid of a process whose pid namespace the container joins. 0 means that the container gets its own
    /// namespace.</summary>
    public int PidsOf { get; init; }

    /// <summary>The process whose IPC namespace the container joins, or 0.</summary>
    public int IpcOf { get; init; }

    /// <summary>The directory of this machine that becomes /dev/shm, or null for a tmpfs of its own.</summary>
    public string? SharedMemory { get; init; }

    /// <summary>A seccomp profile in Docker's JSON format. If it is empty, the container gets the default
    /// profile.</summary>
    public string SeccompProfile { get; init; } = "";

    /// <summary>
    /// True if the container can be started again after a reboot. Its record is then flushed to disk, so that it
    /// survives a power failure.
    /// </summary>
    public bool IsKept { get; init; }

    /// <summary>True if the container gets only the CPU and disk time that no other program needs.</summary>
    public bool IsIdle { get; init; }

    /// <summary>The size in bytes at which the log file is rotated. 0 means the engine's default.</summary>
    public long LogBytesMax { get; init; }

    /// <summary>The value of <see cref="LogFilesMax"/> for a container whose output is not kept.</summary>
    public const int NoLogFiles = -1;

    /// <summary>The largest number of log files of the container. 0 means the engine's default.</summary>
    public int LogFilesMax { get; init; }

    public LogDriver? LogDriver { get; init; }

    /// <summary>Adds /.dockerenv and names anonymous volumes as Docker does, because scripts look for both.</summary>
    public bool ImitatesDocker { get; init; }

    /// <summary>The checkpoint from which the next start continues. With null, the program starts anew.</summary>
    public Engine.Containers.Checkpoint? Checkpoint { get; init; }
}

public enum ContainerInput
{
    None,

    /// <summary>Attached clients write to stdin, which stays open when they detach.</summary>
    Open,

    /// <summary>Attached clients write to stdin, which closes when the first of them disconnects.</summary>
    UntilDetach,
}

/// <summary>A time limit for a container that must not run on two nodes at once. The container is killed when the lease
/// ends, unless <see cref="ContainerEngine.Renew(long)"/> was called before.</summary>
/// <param name="LengthMs">The length of the lease.</param>
/// <param name="FromMs">The start of the lease, by the machine's <see cref="Linux.BootClock"/>.</param>
/// <param name="GraceMs">The last part of the lease, in which the container can shut down. If no engine runs, the
/// process that supervises containers (`orc-runtime keeper`) sends the stop signal.</param>
public sealed record ContainerLease(long LengthMs, long FromMs, long GraceMs = 0);

/// <summary>A resource limit of the container's processes (ulimit). -1 means no limit.</summary>
public sealed record ResourceLimit(string Name, long Soft, long Hard);

/// <summary>A device of this machine that the container gets.</summary>
/// <param name="Source">The path of the device on this machine, or of a directory of devices.</param>
/// <param name="Target">The path in the container.</param>
/// <param name="Permissions">The letters of the permitted operations: "r" to read, "w" to write, and "m" to create
/// device files.</param>
public sealed record DeviceMapping(string Source, string Target, string Permissions)
{
    /// <summary>It serves if the source is missing, because a driver may create its files only at their first use.
    /// </summary>
    public DeviceConfig? Described { get; init; }
}

public sealed record HostEntry(IPAddress Address, string Name);

/// <summary>The settings for the container's /etc/resolv.conf. If a list is empty, the machine's own setting is
/// used.</summary>
public sealed record DnsOptions(IReadOnlyList<IPAddress> Servers, IReadOnlyList<string> Search)
{
    public DnsOptions() : this([], [])
    {
    }

    /// <summary>Options for the resolver, such as "ndots:2".</summary>
    public IReadOnlyList<string> Options { get; init; } = [];
}

/// <summary>The limits of a container. 0 means no limit. NanoCpus is the CPU time in billionths of a core.</summary>
public sealed record ContainerLimits(long NanoCpus = 0, long MemoryBytes = 0, long Pids = 0)
{
    /// <summary>The limit for memory and swap together. 0 means the memory limit, so the container does not swap. -1
    /// means no limit.</summary>
    public long MemorySwapBytes { get; init; }
    public long MemoryReservationBytes { get; init; }

    /// <summary>The CPUs that the container may use, as a list such as "0-2,4". If it is empty, the container may use
    /// all of them.</summary>
    public string CpusetCpus { get; init; } = "";
    public string CpusetMems { get; init; } = "";

    /// <summary>The container's share of CPU time when the CPUs are busy, relative to other containers. The kernel's
    /// default is 1024.</summary>
    public long CpuShares { get; init; }

    /// <summary>The container's share of disk access when disks are busy, relative to other containers. It is from 10
    /// to 1000.</summary>
    public int BlkioWeight { get; init; }
}

/// <summary>A bind mount. If <paramref name="CreateSource"/> is true, a missing source is created as a directory.
/// Otherwise a missing source is an error.</summary>
public sealed record BindMount(string Source, string Target, bool ReadOnly = false, bool CreateSource = false) : ContainerMount(Target, ReadOnly)
{
    /// <summary>The mount propagation. With "rslave", the container also sees file systems that the machine mounts
    /// below the source later. If it is empty, the container does not see them.</summary>
    public string Propagation { get; init; } = "";

    public BindOwners Owners { get; init; }

    /// <summary>If true, a source that belongs to root is given to the container's user.</summary>
    public bool IsGivenToUser { get; init; }

    /// <summary>If true, an empty source that the engine has created is given to the container's user.</summary>
    public bool IsGivenIfNew { get; init; }
}

/// <summary>A tmpfs mount. A size of 0 means half of the machine's memory, which is the kernel's default. A mode of 0
/// means 1777.</summary>
public sealed record TemporaryMount(string Target, long SizeBytes = 0, int Mode = 0, bool ReadOnly = false)
    : ContainerMount(Target, ReadOnly)
{
    /// <summary>Further options, such as "noexec,uid=1000". They have priority over the usual ones.</summary>
    public string Options { get; init; } = "";
}

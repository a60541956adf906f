using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;

namespace Orchestrator.Runtime.Planning;

/// <summary>
/// Facts about the machine and the runtime's process. The plan of a container's start depends on them and on
/// config.json.
/// </summary>
public sealed record LaunchFacts
{
    /// <summary>The bundle's directory, where the relative paths of config.json begin.</summary>
    public required string Bundle { get; init; }

    public required CgroupLayout Cgroups { get; init; }

    public required string CgroupPath { get; init; }

    /// <summary>
    /// Returns the kind of file at a path of the host, or null if there is none. The plan needs this for the sources of
    /// bind mounts.
    /// </summary>
    public required Func<string, FileKind?> KindOf { get; init; }

    public int LastCapability { get; init; } = 40;

    public int OomScoreAdj { get; init; }

    public required LaunchDescriptors Descriptors { get; init; }

    /// <summary>
    /// The path of the <c>orc-runtime</c> program on the host. A container with an init process runs it as pid 1.
    /// </summary>
    public string Program { get; init; } = "orc-runtime";

    /// <summary>
    /// The name of the session keyring to join or to make. If this is null, the container keeps the caller's keyring.
    /// </summary>
    public string? Keyring { get; init; }

    /// <summary>
    /// Mounts the new root over the old one instead of calling pivot_root, which fails on an initramfs.
    /// </summary>
    public bool NoPivot { get; init; }

    /// <summary>
    /// The cgroup paths by controller, for controllers whose path differs from <see cref="CgroupPath"/>.
    /// </summary>
    public IReadOnlyDictionary<string, string> CgroupPaths { get; init; } = new Dictionary<string, string>();

    /// <summary>Returns the home directory of a user id from the image's passwd file, or null.</summary>
    public Func<uint, string?> HomeOf { get; init; } = _ => null;

    /// <summary>
    /// Descriptors of the bind mounts with mapped user and group ids, by their index in the mounts of config.json. Only
    /// the host's root can make them, so the parent has opened them.
    /// </summary>
    public IReadOnlyDictionary<int, int> MappedTrees { get; init; } = new Dictionary<int, int>();

    /// <summary>The overlay of an isolated container, which the parent has opened.</summary>
    public MappedRoot? MappedRoot { get; init; }

    /// <summary>The mounts that are repeated among a sandbox's files. Their sources are in the container.</summary>
    public IReadOnlyList<(string Source, string Target, bool IsDirectory)> SandboxMounts { get; init; } = [];

    /// <summary>The pid of the container's process, for commands and hooks that join a running container.</summary>
    public int ContainerPid { get; init; }

    /// <summary>A bit mask of the capabilities that the runtime's process has and can grant.</summary>
    public ulong Grantable { get; init; } = ulong.MaxValue;

    public bool HasAppArmor { get; init; }

    public bool HasSelinux { get; init; }

    /// <summary>
    /// True if the process must wait for <c>start</c> before it executes its program, as the OCI lifecycle requires
    /// after <c>create</c>.
    /// </summary>
    public bool WaitsForStart { get; init; }
}

/// <summary>The numbers of the descriptors that the child process inherits; -1 for those that do not exist.</summary>
/// <param name="ErrorPipe">The child writes reports and errors to this pipe.</param>
/// <param name="GoPipe">The child reads a byte from this pipe before it continues. The parent writes the byte as an
/// answer to a report, or <c>start</c> writes it into the FIFO.</param>
/// <param name="TerminalAnswer">The other end of the go pipe, where the parent writes its answers.</param>
/// <param name="Input">The container's stdin; -1 leaves the inherited one.</param>
/// <param name="Output">The container's stdout; -1 leaves the inherited one.</param>
/// <param name="Errors">The container's stderr; -1 leaves the inherited one.</param>
public sealed record LaunchDescriptors(int ErrorPipe, int GoPipe, int TerminalAnswer = -1, int Input = -1, int Output = -1, int Errors = -1)
{
    /// <summary>
    /// The child reports a failed system call through the error pipe, which has this descriptor number. If the program
    /// inherits descriptors, the pipe gets the first number after them. All higher descriptors are closed.
    /// </summary>
    public const int ErrorPipeInChild = 3;

    public const int FirstPreserved = 3;

    /// <summary>
    /// The number of descriptors, from <see cref="FirstPreserved"/> on, that the container's program inherits.
    /// </summary>
    public int Preserved { get; init; }

    /// <summary>
    /// The number of listening sockets among the open descriptors that the program inherits. The program gets this
    /// number in the variable LISTEN_FDS.
    /// </summary>
    public int Listening { get; init; }

    /// <summary>Descriptors of the parent that the program gets under the numbers after the preserved ones.</summary>
    public IReadOnlyList<int> Passed { get; init; } = [];

    public int ErrorPipeNumber => ErrorPipeInChild + Preserved + Passed.Count;

    /// <summary>
    /// The number that the master side of the terminal has in the child. The parent takes a copy of this descriptor, so
    /// both must know the number.
    /// </summary>
    public const int TerminalInChild = 200;

    /// <summary>
    /// These descriptors of the child refer to a directory that a new tmpfs will hide, and to the tmpfs. The parent
    /// copies the files through them, because the child can only make the planned system calls.
    /// </summary>
    public const int CopySourceInChild = 201, CopyTargetInChild = 202;

    /// <summary>
    /// The file descriptor, in the child, of a bind mount whose user and group ids must be mapped. The parent finds the
    /// mount by this number, and maps the ids.
    /// </summary>
    public const int MappedTreeInChild = 203;

    /// <summary>
    /// The file descriptor, in the child, of the first image layer. It is used only if there are too many layers to
    /// name all of them by their paths. The other layers have the next numbers.
    /// </summary>
    public const int FirstLayerInChild = 204;
}

namespace Orchestrator.Linux.Confining;

/// <summary>Gives a process its own namespaces and a read-only root, which has only the paths that are named here.
/// The process and all its children die with the thread that has started it. The start needs root.</summary>
public sealed record Isolation
{
    /// <summary>If true, the process uses the network of the caller. Otherwise it has none.</summary>
    public bool HasNetwork { get; init; }

    public IReadOnlyList<SharedPath> Paths { get; init; } = [];

    /// <summary>Texts by their paths. They are only in memory, and no other process has a path to them.</summary>
    public IReadOnlyDictionary<string, string> Files { get; init; } = new Dictionary<string, string>();

    /// <summary>The targets of symbolic links by their paths.</summary>
    public IReadOnlyDictionary<string, string> Links { get; init; } = new Dictionary<string, string>();

    /// <summary>The kernel kills a process that writes a larger file. Null means no limit.</summary>
    public long? FileBytesMost { get; init; }

    /// <summary>The kernel kills a process that computes for longer. Null means no limit.</summary>
    public int? CpuSecondsMost { get; init; }

    internal NamespaceKinds Namespaces => NamespaceKinds.Mount | NamespaceKinds.Pid | NamespaceKinds.Ipc
        | NamespaceKinds.Uts | (HasNetwork ? NamespaceKinds.None : NamespaceKinds.Network);
}

namespace Orchestrator.Model.Specs;

/// <summary>Tells where the files of a mount are. <see cref="DataPaths.KindOf"/> decides it.</summary>
public enum MountKind
{
    /// <summary>A tmpfs, which ends with its container.</summary>
    Memory,

    /// <summary>A socket, a device or a directory of the system. It belongs to each machine.</summary>
    OfMachine,

    /// <summary>A volume on one node, with or without a name.</summary>
    Volume,

    /// <summary>A path of one node.</summary>
    Path,

    /// <summary>A volume with <c>o: bind</c>, which shows a path of one node.</summary>
    BoundVolume,

    /// <summary>A path that all nodes have, as its file says.</summary>
    SharedPath,

    /// <summary>A volume that each node mounts from a file server, or from a block device that all share.</summary>
    RemoteVolume,

    /// <summary>A volume on a block device of one node.</summary>
    BlockDevice,

    /// <summary>A volume whose files are dispensable, as its file says.</summary>
    Ephemeral,
}

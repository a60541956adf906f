namespace Orchestrator.Cli.Migrating.Docker;

internal enum HostPathKind
{
    Missing,
    Directory,
    File,

    /// <summary>A socket, a device or a pipe.</summary>
    Special,
}

/// <summary>What a Docker host has at a path.</summary>
internal sealed record HostPath(HostPathKind Kind)
{
    /// <summary>The content of a file; null if it is too large for a project.</summary>
    public byte[]? Content { get; init; }

    public uint Mode { get; init; }

    public uint Uid { get; init; }
}

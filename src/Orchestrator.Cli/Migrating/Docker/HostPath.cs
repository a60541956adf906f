namespace Orchestrator.Cli.Migrating.Docker;

/// <summary>Describes the file or directory at a path of a Docker host.</summary>
internal sealed record HostPath(HostPathKind Kind)
{
    /// <summary>The content of a file; null if it is too large for a project.</summary>
    public byte[]? Content { get; init; }

    public uint Mode { get; init; }

    public uint Uid { get; init; }

    public uint Gid { get; init; }
}

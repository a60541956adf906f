namespace Orchestrator.Cli.Migrating.Docker;

/// <summary>What a Docker host has at a path.</summary>
internal sealed record HostPath(HostPathKind Kind)
{
    /// <summary>The content of a file; null if it is too large for a project.</summary>
    public byte[]? Content { get; init; }

    public uint Mode { get; init; }

    public uint Uid { get; init; }
}

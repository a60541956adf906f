namespace Orchestrator.Cli.Migrating.Docker;

internal enum HostPathKind
{
    Missing,
    Directory,
    File,

    /// <summary>A socket, a device or a pipe.</summary>
    Special,
}

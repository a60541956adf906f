namespace Orchestrator.Linux.Confining;

/// <summary>A file or directory that an isolated process sees. Mounts below the source are left out.</summary>
/// <param name="Source">The path on this machine. Links are followed.</param>
/// <param name="Target">The path for the process. Within an earlier target, it must exist and have no links.</param>
public sealed record SharedPath(string Source, string Target, bool IsWritable = false);

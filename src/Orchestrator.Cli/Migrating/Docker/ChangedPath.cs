namespace Orchestrator.Cli.Migrating.Docker;

/// <summary>A line of `docker diff`.</summary>
internal sealed record ChangedPath(string Path, bool IsDeleted = false);

namespace Orchestrator.Engine.Containers;

/// <summary>The saved processes of a container, with their memory.</summary>
public sealed record Checkpoint(string Name, string Directory, long CreatedAtUnixMs, long SizeBytes);

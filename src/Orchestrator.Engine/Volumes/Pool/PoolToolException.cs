namespace Orchestrator.Engine.Volumes.Pool;

/// <summary>A program such as <c>btrfs receive</c> has ended with an error.</summary>
public sealed class PoolToolException(string message) : IOException(message);

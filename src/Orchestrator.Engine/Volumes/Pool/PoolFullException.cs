namespace Orchestrator.Engine.Volumes.Pool;

/// <summary>Data would take the room of the pool that running services may need.</summary>
public sealed class PoolFullException(string message) : IOException(message);

namespace Orchestrator.Engine.Standbys;

/// <summary>Data would take the room of the pool that running services may need.</summary>
public sealed class PoolFullException(string message) : IOException(message);

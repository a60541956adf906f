namespace Orchestrator.Transport;

/// <summary>No connection could be made, so no server has seen the call.</summary>
public sealed class NoServerException(IEnumerable<string> failures)
    : IOException($"no server answers ({string.Join("; ", failures)})");

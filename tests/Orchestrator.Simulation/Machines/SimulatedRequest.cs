namespace Orchestrator.Simulation.Machines;

/// <summary>A client's request for a service that can sleep.</summary>
/// <param name="LastsMs">The time that a replica needs to answer it.</param>
internal sealed record SimulatedRequest(string ServiceId, long ArrivedMs, long LastsMs)
{
    /// <summary>The replica that works on the request. Null: the request waits.</summary>
    public string? ReplicaId { get; set; }
}

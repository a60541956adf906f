namespace Orchestrator.Agent.Replicas;

/// <summary>Reports that the service which a sidecar joins is not on this node.</summary>
internal sealed class OwnerGoneException(string message) : Exception(message);

using System.Net;

namespace Orchestrator.Agent;

/// <param name="Socket">A further path for the Docker API, or null.</param>
/// <param name="Group">The group that may use the Docker API, or null for root alone.</param>
/// <param name="BridgeSubnet">The subnet of the default network of single containers, or null for a free one.</param>
public sealed record DockerSettings(string? Socket = null, uint? Group = null, IPNetwork? BridgeSubnet = null);

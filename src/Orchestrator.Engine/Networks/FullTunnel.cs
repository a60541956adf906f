namespace Orchestrator.Engine.Networks;

/// <summary>The part of a node in a cluster that sends all traffic between nodes through WireGuard.</summary>
/// <param name="ImagePort">The TCP port that other nodes may reach in the tunnel, or 0.</param>
/// <param name="IsOutboundOnly">True if no other node can reach this one.</param>
/// <param name="Relay">The number of the node through which this one reaches other outbound-only nodes, or 0.</param>
public sealed record FullTunnel(ushort ImagePort, bool IsOutboundOnly, int Relay);

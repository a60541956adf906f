using System.Net;
using Orchestrator.Engine.Networks;

namespace Orchestrator.Agent.Networking;

/// <summary>The facts about this node that its network plan depends on.</summary>
/// <param name="Number">The node's number, or 0 until a leader has given it one.</param>
/// <param name="UnderlayAddress">The address to which other nodes send the containers' traffic, as VXLAN
/// packets.</param>
/// <param name="DataPort">The UDP port on which this node receives VXLAN packets.</param>
/// <param name="HasTunnel">True if the machine has WireGuard, which encrypted networks need.</param>
/// <param name="HasIpv6">True if the kernel has IPv6.</param>
internal sealed record PlannedNode(
    int Number, IPAddress UnderlayAddress, ushort DataPort, bool HasTunnel, bool HasIpv6)
{
    /// <summary>Has the meaning of <see cref="NetworkPlan.Mtu"/>.</summary>
    public int Mtu { get; init; }

    /// <summary>This node's part if the cluster sends all traffic through WireGuard.</summary>
    public FullTunnel FullTunnel { get; init; } = new FullTunnel(ImagePort: 0, IsOutboundOnly: false, Relay: 0);
}

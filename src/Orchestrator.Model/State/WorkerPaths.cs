using System.Globalization;

namespace Orchestrator.Model.State;

/// <summary>Says at which address and through which node the workers reach each other.</summary>
public static class WorkerPaths
{
    /// <summary>The number of bytes that WireGuard adds to each packet.</summary>
    public const int TunnelOverhead = 60;

    public const string TurnOn = "orc cluster set wireguard=on";

    public const string GetWireGuard = "install the package wireguard-go there, and run "
        + "`systemctl enable --now orcd-wireguard`";

    private const int FirstTunnelByte = 79;

    /// <summary>True if all traffic between workers goes through WireGuard.</summary>
    public static bool AllInTunnel(this ClusterState state) => state.Cluster is { Wireguard: true };

    /// <summary>Returns the address that the agent of the node gives to its WireGuard device.</summary>
    public static string TunnelAddress(Node node) => string.Create(
        CultureInfo.InvariantCulture, $"169.254.{FirstTunnelByte + (node.Number >> 8)}.{node.Number & 0xFF}");

    /// <summary>Returns the address at which other nodes copy images and volumes from this one.</summary>
    public static string AddressForCopies(ClusterState state, Node node) =>
        state.AllInTunnel() ? TunnelAddress(node) : node.Description.Address;

    /// <summary>True for an IPv4 address outside the private, shared, local and link-local ranges.</summary>
    public static bool IsPublic(string address) =>
        address.Split('.').Select(part => byte.TryParse(part, CultureInfo.InvariantCulture, out var value) ? value : -1)
            .ToList() is [>= 0, >= 0, >= 0, >= 0] and not
            ([10 or 127, ..] or [172, >= 16 and < 32, ..] or [192, 168, ..] or [100, >= 64 and < 128, ..]
            or [169, 254, ..]);

    /// <summary>A drained machine may go off soon. While the only server is away, standbys need the relay.</summary>
    public static bool RelaysLast(Cluster? cluster, Node node) =>
        node.Availability == Availability.Drain || (cluster?.Servers is [var only] && only.Hostname == node.Hostname);

    /// <summary>Returns the relay that outbound-only workers choose if all ready nodes answer them.</summary>
    public static Node? UsualRelay(ClusterState state) => state.Nodes.Values
        .Where(node => node is { Status: NodeStatus.NodeReady, Description: { OutboundOnly: false } machine }
            && machine.WireguardKey.Length > 0)
        .MinBy(node => (RelaysLast(state.Cluster, node), node.Number));
}

using System.Net.NetworkInformation;

namespace Orchestrator.Transport;

/// <summary>Finds the network interfaces at which other machines may reach this one.</summary>
public static class OuterInterfaces
{
    // Interfaces whose names begin with these words belong to containers or virtual machines.
    private static readonly string[] s_inner = ["orc", "docker", "br-", "veth", "virbr", "cni", "flannel"];

    /// <summary>Interfaces with a gateway come first, because other machines can usually reach them.</summary>
    public static IEnumerable<NetworkInterface> List() =>
        from device in NetworkInterface.GetAllNetworkInterfaces()
        where device.OperationalStatus == OperationalStatus.Up
        where device.NetworkInterfaceType != NetworkInterfaceType.Loopback
        where !s_inner.Any(prefix => device.Name.StartsWith(prefix, StringComparison.Ordinal))
        orderby device.GetIPProperties().GatewayAddresses.Count descending
        select device;
}

using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Orchestrator.Transport;

namespace Orchestrator.Agent;

/// <summary>Chooses the address at which other machines can reach this one, because a machine may have several
/// addresses.</summary>
public static class NodeAddress
{
    /// <summary>Parses an IPv4 address or the name of an interface. Returns null if the text is neither.</summary>
    public static IPAddress? Parse(string text)
    {
        if (IPAddress.TryParse(text, out var address))
            return address.AddressFamily == AddressFamily.InterNetwork ? address : null;
        return NetworkInterface.GetAllNetworkInterfaces().Where(i => i.Name == text).SelectMany(AddressesOf).FirstOrDefault();
    }

    /// <summary>Returns the address that this machine uses to connect to its servers, because other machines can then
    /// reach it there, too. If the only server is on this machine, the result is the address of the interface with a
    /// default gateway.</summary>
    public static IPAddress Choose(IEnumerable<string> servers) =>
        servers.Select(s => ServerAddress.Parse(s)).OfType<EndPoint>().Select(Towards).FirstOrDefault(a => a is not null && !IPAddress.IsLoopback(a))
        ?? OuterInterfaces.List().SelectMany(AddressesOf).FirstOrDefault()
        ?? IPAddress.Loopback;

    /// <summary>Returns all addresses that this machine may use as the source of its own connections, including IPv6
    /// addresses.</summary>
    public static IEnumerable<IPAddress> All() => NetworkInterface.GetAllNetworkInterfaces().Where(i => !i.Name.StartsWith("orc", StringComparison.Ordinal))
        .SelectMany(i => i.GetIPProperties().UnicastAddresses).Select(a => a.Address).Where(a => !IPAddress.IsLoopback(a) && !a.IsIPv6LinkLocal).Distinct();

    /// <summary>Returns the MTU of the interface that has the address, or 0 if there is none.</summary>
    public static int MtuOf(IPAddress address) => IPAddress.IsLoopback(address) ? 0
        : NetworkInterface.GetAllNetworkInterfaces().FirstOrDefault(i => AddressesOf(i).Contains(address))?.GetIPProperties().GetIPv4Properties().Mtu ?? 0;

    /// <summary>Returns the MTU of the interface through which packets from the address leave. Behind NAT, no interface
    /// has that address, so the one that leads to the servers counts.</summary>
    public static int MtuOf(IPAddress address, IEnumerable<string> servers) =>
        MtuOf(address) is var mtu && (mtu > 0 || IPAddress.IsLoopback(address)) ? mtu : MtuOf(Choose(servers));

    // Connecting a UDP socket sends no packet. The kernel only chooses the route, and with it this machine's address.
    private static IPAddress? Towards(EndPoint server)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            socket.Connect(server);
            return (socket.LocalEndPoint as IPEndPoint)?.Address;
        }
        catch (Exception e) when (e is SocketException or NotSupportedException or ArgumentException)
        {
            return null;
        }
    }

    private static IEnumerable<IPAddress> AddressesOf(NetworkInterface device) =>
        device.GetIPProperties().UnicastAddresses.Select(a => a.Address).Where(a => a.AddressFamily == AddressFamily.InterNetwork);
}

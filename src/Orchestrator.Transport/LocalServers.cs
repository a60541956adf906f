using System.Net;
using System.Net.NetworkInformation;

namespace Orchestrator.Transport;

/// <summary>Lets programs reach a server on their own machine even after the machine has got another address.</summary>
public static class LocalServers
{
    /// <summary>Adds the loopback address to the list of a cluster that has a single server.</summary>
    public static IReadOnlyList<string> WithLoopback(IReadOnlyList<string> servers) =>
        servers is [var only] && ServerAddress.Parse(only) is IPEndPoint server && !IPAddress.IsLoopback(server.Address)
            ? [$"127.0.0.1:{server.Port}", only] : servers;

    /// <summary>Returns whether an address with a port names this machine.</summary>
    public static bool IsHere(string server) => ServerAddress.Parse(server) is IPEndPoint { Address: var address }
        && NetworkInterface.GetAllNetworkInterfaces()
            .Any(i => i.GetIPProperties().UnicastAddresses.Any(own => own.Address.Equals(address)));
}

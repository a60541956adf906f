using System.Net;
using System.Net.Sockets;
using Orchestrator.Engine.Networks;
using Orchestrator.Local;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Agent.Networking;

/// <summary>Finds the addresses that no network of the cluster may take from this machine.</summary>
/// <param name="servers">Returns the addresses of the servers, which may be host names.</param>
internal sealed class SurroundingsLook(Func<IReadOnlyList<string>> servers)
{
    private const int Most = 256;
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(30), s_patience = TimeSpan.FromSeconds(2);

    public IReadOnlyList<IPAddress> Servers { get; private set; } = [];

    public Surroundings Found { get; private set; } = new();

    /// <summary>The leader avoids their subnets when it chooses one for a network of the cluster.</summary>
    public BridgeNetworks? Bridges { private get; set; }

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(s_period, cancellation);
            await LookAsync(cancellation);
        }
    }

    public async Task LookAsync(CancellationToken cancellation)
    {
        var resolved = await Task.WhenAll(servers().Select(server => ResolveAsync(server, cancellation)));
        Servers = [.. resolved.SelectMany(addresses => addresses).Where(IsOutside)];
        var hosts = Servers.Concat(MachineSurroundings.NameServers()).Concat(NodeAddress.All().Where(IsOutside));
        var bridges = Bridges?.All.Select(bridge => IPNetwork.Parse(bridge.Subnet)) ?? [];
        Found = new() { Hosts = { Texts(hosts) }, Routes = { Texts(MachineSurroundings.Routes().Concat(bridges)) } };
    }

    private static IEnumerable<string> Texts<T>(IEnumerable<T> all) =>
        all.Select(one => $"{one}").Distinct().Take(Most).Order(StringComparer.Ordinal);

    private static bool IsOutside(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetwork && !IPAddress.IsLoopback(address);

    private static async Task<IPAddress[]> ResolveAsync(string server, CancellationToken cancellation)
    {
        try
        {
            return ServerAddress.Parse(server) switch
            {
                IPEndPoint known => [known.Address],
                DnsEndPoint name =>
                    await Dns.GetHostAddressesAsync(name.Host, cancellation).WaitAsync(s_patience, cancellation),
                _ => [],
            };
        }
        catch (Exception e) when (e is SocketException or TimeoutException)
        {
            return [];
        }
    }
}

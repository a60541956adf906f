using System.Globalization;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Endpoints;

/// <summary>The ports that the cluster itself listens on. They cannot be published. Otherwise connections of servers,
/// agents and clients would reach a container, and users could not reach a server to remove the stack.</summary>
public sealed class ClusterPorts
{
    /// <summary>UDP ports of the networks between nodes, without and with encryption.</summary>
    public const int Vxlan = 4789, WireGuard = 4788;

    /// <summary>The TCP port at which nodes copy images from each other.</summary>
    public const ushort Images = 4602;

    private const int DefaultApi = 4600, DefaultRaft = 4601;
    private const string Servers = "the cluster's servers use it";

    private readonly Dictionary<(Protocol Protocol, int Port), string> _users;

    private ClusterPorts(IEnumerable<(int Port, string User)> servers) => _users = servers
        .Where(s => s.Port > 0).Select(s => (Key: (Protocol.Tcp, s.Port), s.User))
        .Append((Key: (Protocol.Udp, Vxlan), User: "networks between nodes (VXLAN) use it"))
        .Append((Key: (Protocol.Udp, WireGuard), User: "encrypted networks between nodes (WireGuard) use it"))
        .DistinctBy(u => u.Key).ToDictionary(u => u.Key, u => u.User);

    public IEnumerable<(Protocol Protocol, int Port)> All => _users.Keys;

    public static ClusterPorts Of(Cluster? cluster) => new((cluster?.Servers ?? []).SelectMany(s => new[]
    {
        (PortOf(s.ApiAddress), $"the cluster's API uses it on {s.Hostname}"),
        (PortOf(s.RaftAddress), $"the cluster's servers talk to each other by it on {s.Hostname}"),
        (cluster!.Web?.Port ?? 0, "the cluster's HTTP API uses it"),
    }));

    /// <param name="serverAddresses">The addresses ("host:port") that the servers listen on. If the list is empty, they
    /// are unknown, and the default ports are used.</param>
    public static ClusterPorts Of(IReadOnlyCollection<string> serverAddresses) =>
        new(serverAddresses.Count == 0 ? [(DefaultApi, Servers), (DefaultRaft, Servers)] : serverAddresses.Select(a => (PortOf(a), Servers)));

    /// <summary>Returns the program that needs the port, as the end of a sentence, or null if the cluster does not need
    /// the port.</summary>
    public string? UserOf(Protocol protocol, int port) => _users.GetValueOrDefault((protocol, port));

    /// <summary>Returns an error for each port of the cluster that a new spec publishes. <c>SpecRules</c> must
    /// not check this, because the Raft log of an earlier release may contain such ports and must still be
    /// readable.</summary>
    public IEnumerable<string> Errors(ServiceSpec service) =>
        from port in service.Ports
        let user = UserOf(port.Protocol, port.Published)
        where user is not null
        select $"service {service.Name}: port {Ports.Name(port)} cannot be published: {user}; publish another port, such as {Another(port.Published)}";

    private static string Another(int port) => (port + (port > 55_535 ? -10_000 : 10_000)).ToString(CultureInfo.InvariantCulture);

    // Returns the port of a server's address. An address without a port gives 0, but servers always have one.
    private static int PortOf(string address) =>
        int.TryParse(address.AsSpan(address.LastIndexOf(':') + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : 0;
}

using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Orchestrator.Engine.Networks;

/// <summary>Chooses the subnet of the machine's own network. Containers that a user starts with `orc run` are in this
/// network. It is set up like a network of the cluster, but exists only on this machine.</summary>
public static class MachineNetwork
{
    public const string Id = "machine";

    /// <summary>Begins the ids of further networks of this machine. No network of the cluster has a colon in its name,
    /// so a stack can later use the name of such a network.</summary>
    public const string Prefix = Id + ":";

    /// <summary>
    /// The VXLAN identifier of this network. Two networks of one machine cannot have the same one. So it is just below
    /// the identifiers of a cluster's networks, and far above those of Docker Swarm, which begin at 4096.
    /// </summary>
    public const uint Vni = 10_000_000;

    private static readonly IPNetwork[] s_subnets =
        [.. new[] { "172.30.0.0/16", "172.29.0.0/16", "172.28.0.0/16", "172.27.0.0/16", "192.168.0.0/16", "10.130.0.0/16", "10.131.0.0/16" }.Select(s => IPNetwork.Parse(s))];

    /// <summary>Chooses a subnet that overlaps with no other network. If the list <paramref name="before"/> already
    /// contains the machine's network, its subnet stays the same if possible, because containers have addresses in
    /// it.</summary>
    /// <returns>Null if all possible subnets overlap with other networks.</returns>
    public static ClusterNetwork? Choose(
        IEnumerable<ClusterNetwork> before, IReadOnlyCollection<ClusterNetwork> others,
        IEnumerable<IPAddress>? needed = null, IPNetwork? wanted = null)
    {
        if (wanted is { } chosen && others.All(o => !Overlap(o.Subnet, chosen))
            && !(needed ?? []).Any(chosen.Contains))
            return new ClusterNetwork(Id, Vni, chosen, Internal: false, IsLocal: true);
        if (before.FirstOrDefault(n => n.Id == Id) is { } known && others.All(o => !Overlap(o.Subnet, known.Subnet)))
            return known with { Vni = Vni };
        var own = NeededAddresses(needed ?? []);
        var routes = MachineSurroundings.Routes().ToList();
        return s_subnets.Where(s => !own.Any(s.Contains) && others.All(o => !Overlap(o.Subnet, s)))
            .OrderBy(s => routes.Exists(route => Overlap(route, s)))
            .Select(s => new ClusterNetwork(Id, Vni, s, Internal: false, IsLocal: true)).FirstOrDefault();
    }

    /// <summary>Returns the plan of a further network that exists only on this machine.</summary>
    public static ClusterNetwork Plan(string id, uint vni, IPNetwork subnet, bool isInternal) =>
        new(id, vni, subnet, isInternal, IsLocal: true)
        {
            Ranges = [new(NodeNumber.First, subnet)], VirtualIps = new(subnet.BaseAddress, 32),
        };

    /// <summary>Lists the ranges that a new network must avoid, because the machine has to reach them.</summary>
    public static IEnumerable<IPNetwork> NeededRanges(IEnumerable<IPAddress> servers) =>
        NeededAddresses(servers).Where(address => address.AddressFamily == AddressFamily.InterNetwork)
            .Select(address => new IPNetwork(address, 32));

    public static bool Overlap(IPNetwork one, IPNetwork other) =>
        one.Contains(other.BaseAddress) || other.Contains(one.BaseAddress);

    private static List<IPAddress> NeededAddresses(IEnumerable<IPAddress> servers) =>
    [
        .. NetworkInterface.GetAllNetworkInterfaces().SelectMany(i => i.GetIPProperties().UnicastAddresses)
            .Where(a => a.Address.AddressFamily == AddressFamily.InterNetwork).Select(a => a.Address),
        .. MachineSurroundings.NameServers(), .. servers,
    ];
}

using System.Net;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Engine.Networks;

/// <summary>Manages the VXLAN device of each network. For each other node in a network, the device needs a route, a
/// neighbour entry (MAC address) and a forwarding entry (address of the machine).</summary>
public sealed class OverlayDevices(RouteSocket route)
{
    /// <summary>The protocol number (rtm_protocol) of the routes that this program adds. By this number, it recognizes
    /// them in the kernel's routing tables.</summary>
    public const byte RouteProtocol = 79;

    /// <summary>The default port for VXLAN packets.</summary>
    public const ushort VxlanPort = 4789;

    private const int VxlanOverhead = 50, EthernetMtu = 1500;

    /// <summary>Returns the port, or the default one for 0, which records of earlier releases contain.</summary>
    internal static ushort PortOrDefault(ushort port) => port == 0 ? VxlanPort : port;

    /// <returns>The MTU for containers in networks without encryption.</returns>
    public int Ensure(NetworkPlan plan)
    {
        Sysctl.Write("net/ipv4/ip_forward", "1");
        Sysctl.Write("net/ipv4/conf/all/send_redirects", "0");
        if (plan.Networks.Any(n => n.Ipv6 is not null))
            HostInterface.ForwardIpv6();
        var links = route.Links();
        var addresses = Both(route.Addresses);
        var underlay = Underlay(plan, links, addresses);
        RemoveOthers(plan, links);
        Tunnel.Ensure(plan, route, underlay.Mtu + VxlanOverhead - Tunnel.Overhead);
        var inside = (NodeNumber.TunnelAddress(plan.Number), underlay.Mtu - Tunnel.Overhead);
        var devices = plan.Networks.ToDictionary(
            n => n, n => EnsureDevice(plan, n, n.Encrypted ? inside : underlay, links));
        EnsureAddresses(plan, devices, addresses);
        EnsureForwarding(plan, devices);
        EnsureNeighbours(plan, devices);
        EnsureRoutes(plan, devices);
        EnsureRules(ReturnPaths.Rules(plan));
        return underlay.Mtu;
    }

    public void RemoveAll()
    {
        EnsureRules([]);
        RemoveOthers(null, route.Links());
        route.DeleteLink(Tunnel.Device);
        foreach (var old in Both(ipv6 => route.Routes(RouteProtocol, ipv6)))
            route.DeleteRoute(old);
    }

    public static int Mtu(NetworkPlan plan, RouteSocket route) => Underlay(plan, route.Links(), route.Addresses()).Mtu;

    private static (IPAddress Local, int Mtu) Underlay(NetworkPlan plan, IReadOnlyList<Link> links, IReadOnlyList<LinkAddress> addresses)
    {
        var own = addresses.FirstOrDefault(a => a.Address.Equals(plan.UnderlayAddress));
        // If the machine is behind NAT, none of its interfaces has the address that other nodes use. The kernel then
        // chooses the source address of VXLAN packets itself.
        if (own is null)
            return (IPAddress.Any, SmallestMtu(plan, plan.Mtu > 0 ? plan.Mtu : EthernetMtu) - VxlanOverhead);
        if (IPAddress.IsLoopback(own.Address))
            return (own.Address, SmallestMtu(plan, EthernetMtu) - VxlanOverhead);
        return (own.Address, SmallestMtu(plan, links.First(l => l.Index == own.Link).Mtu) - VxlanOverhead);
    }

    // Returns the smallest MTU of all nodes, because larger packets would be lost without an error.
    private static int SmallestMtu(NetworkPlan plan, int own) => plan.Peers.Select(p => p.Mtu).Where(m => m > 0).Append(own).Min();

    private void RemoveOthers(NetworkPlan? plan, IReadOnlyList<Link> links)
    {
        var wanted = plan?.Networks.Select(n => Addressing.Device(n.Vni)).ToHashSet() ?? [];
        foreach (var link in links.Where(l => l.Name.StartsWith(Addressing.DevicePrefix, StringComparison.Ordinal) && !wanted.Contains(l.Name)))
            route.DeleteLink(link.Name);
    }

    private int EnsureDevice(
        NetworkPlan plan, ClusterNetwork network, (IPAddress Local, int Mtu) underlay, IReadOnlyList<Link> links)
    {
        var (name, mtu) = (Addressing.Device(network.Vni), Ipv6.MtuWith(network.Ipv6, underlay.Mtu));
        var settings = new VxlanSettings(network.Vni, underlay.Local, plan.DataPort);
        var mac = NodeNumber.Mac(network.Vni, plan.NumberIn(network));
        var link = links.FirstOrDefault(l => l.Name == name);
        if (link is not null && (link.Vxlan != settings || link.Mac != mac))
        {
            route.DeleteLink(name);
            link = null;
        }
        if (link is null)
        {
            Add(name, settings, mac, mtu);
            link = route.FindLink(name)!;
        }
        HostInterface.Configure(name, network.Ipv6 is not null);
        // A request from outside the cluster can arrive here through another node, although the route to its source is
        // a different one. Strict reverse path filtering (1) would drop it. The kernel uses the higher value of this
        // setting and that of "all", so 2, the loose mode, is needed if "all" is strict.
        Sysctl.Write($"net/ipv4/conf/{name}/rp_filter", Sysctl.Read("net/ipv4/conf/all/rp_filter") == "1" ? "2" : "0");
        if (link.Mtu != mtu)
            route.SetMtu(link.Index, mtu);
        if (!link.Up)
            route.SetUp(link.Index);
        return link.Index;
    }

    private void Add(string name, VxlanSettings settings, MacAddress mac, int mtu)
    {
        try
        {
            route.AddVxlan(name, settings, mac, mtu);
        }
        catch (LinuxException e) when (e.Errno == Errno.EEXIST)
        {
            throw new IOException(
                $"another program, such as Docker Swarm, has a network with VXLAN id {settings.Vni} on UDP port "
                + $"{settings.Port} of this machine; give the agent another port (--data-port)", e);
        }
    }

    // Lists entries of IPv4 and IPv6. IPv6 is included even if no network uses it now, because old entries may have to
    // be removed.
    private static IReadOnlyList<T> Both<T>(Func<bool, IReadOnlyList<T>> list) => Ipv6.IsHere ? [.. list(false), .. list(true)] : list(false);

    private static IEnumerable<IPAddress> Both(ClusterNetwork network, IPAddress address) =>
        network.Ipv6 is { } prefix ? [address, Ipv6.Of(prefix, address)] : [address];

    private void EnsureAddresses(NetworkPlan plan, Dictionary<ClusterNetwork, int> devices, IReadOnlyList<LinkAddress> found)
    {
        var wanted = devices.SelectMany(d => Both(d.Key, plan.OwnPart(d.Key).Gateway).Select(a => new LinkAddress(d.Value, a, Ipv6.Alone(a).PrefixLength))).ToHashSet();
        foreach (var old in found.Where(a => devices.ContainsValue(a.Link) && !wanted.Contains(a)))
            route.DeleteAddress(old);
        foreach (var address in wanted.Except(found))
            route.AddAddress(address);
    }

    private void EnsureForwarding(NetworkPlan plan, Dictionary<ClusterNetwork, int> devices)
    {
        var wanted = devices.SelectMany(d => ReturnPaths.NeighboursIn(plan, d.Key).Select(p =>
            new ForwardingEntry(
                d.Value, NodeNumber.Mac(d.Key.Vni, p.Peer.Number),
                d.Key.Encrypted ? NodeNumber.TunnelAddress(p.Peer.Number) : p.Peer.Address)
            {
                // The kernel reports port 0 for an entry whose port equals that of the device. Use the same form, so
                // that the entries can be compared.
                Port = p.Peer.DataPort == plan.DataPort ? (ushort)0 : p.Peer.DataPort,
            })).ToHashSet();
        var found = route.ForwardingEntries();
        foreach (var old in found.Where(e => devices.ContainsValue(e.Link) && !wanted.Contains(e)))
            route.DeleteForwardingEntry(old);
        foreach (var entry in wanted.Except(found))
            route.PutForwardingEntry(entry);
    }

    private void EnsureNeighbours(NetworkPlan plan, Dictionary<ClusterNetwork, int> devices)
    {
        var wanted = devices.SelectMany(d => ReturnPaths.NeighboursIn(plan, d.Key).SelectMany(p =>
            Both(d.Key, p.Part.NextHop).Select(a =>
                new Neighbour(d.Value, a, NodeNumber.Mac(d.Key.Vni, p.Peer.Number))))).ToHashSet();
        var found = Both(route.Neighbours);
        foreach (var old in found.Where(n => devices.ContainsValue(n.Link) && !wanted.Contains(n)))
            route.DeleteNeighbour(old);
        foreach (var neighbour in wanted.Except(found))
            route.PutNeighbour(neighbour);
    }

    private void EnsureRoutes(NetworkPlan plan, Dictionary<ClusterNetwork, int> devices)
    {
        var wanted = devices.SelectMany(d => Routes(plan, d.Key, d.Value).SelectMany(r => Both(d.Key, r))
            .Concat(RoutesToGuests(plan, d.Key, d.Value))).Concat(ReturnPaths.Routes(plan, devices)).ToHashSet();
        var found = Both(ipv6 => route.Routes(RouteProtocol, ipv6));
        var links = devices.Values.ToHashSet();
        // Do not delete the routes to single containers, because the kernel removes them together with the container's
        // interface.
        foreach (var old in found.Where(r => !wanted.Contains(r)
            && (r.Destination != Ipv6.Alone(r.Destination.BaseAddress) || links.Contains(r.Link))))
            route.DeleteRoute(old);
        foreach (var missing in wanted.Except(found))
            route.PutRoute(missing);
    }

    private void EnsureRules(IEnumerable<RoutingRule> rules)
    {
        var (wanted, found) = (rules.ToHashSet(), Both(ipv6 => route.Rules(RouteProtocol, ipv6)));
        foreach (var old in found.Where(r => !wanted.Contains(r)))
            route.DeleteRule(old);
        // The kernel accepts a "goto" rule only if its target rule exists. Targets have higher priority numbers, so add
        // the highest ones first.
        foreach (var missing in wanted.Except(found).OrderByDescending(r => r.Priority))
            route.AddRule(missing);
    }

    private static IEnumerable<Route> Both(ClusterNetwork network, Route route) => network.Ipv6 is not { } prefix ? [route] :
    [
        route,
        route with
        {
            Destination = Ipv6.Of(prefix, route.Destination),
            Via = route.Via is { } via ? Ipv6.Of(prefix, via) : null,
            Source = route.Source is { } source ? Ipv6.Of(prefix, source) : null,
        },
    ];

    /// <summary>
    /// Returns the IPv6 routes to nodes that run no containers in the network. They have no addresses of its subnet, so
    /// the route to the subnet does not reach them. IPv4 needs no such routes, because answers to these nodes are
    /// routed like answers to clients outside the cluster.
    /// </summary>
    private static IEnumerable<Route> RoutesToGuests(NetworkPlan plan, ClusterNetwork network, int device) =>
        from peer in network.Ipv6 is null ? [] : plan.PeersIn(network)
        where peer.Part.Ranges.Count == 0
        let address = Ipv6.Of(network.Ipv6!.Value, peer.Part.Gateway)
        select new Route(Ipv6.Alone(address), device, address, OnLink: true, Protocol: RouteProtocol);

    private static IEnumerable<Route> Routes(NetworkPlan plan, ClusterNetwork network, int device)
    {
        var gateway = plan.OwnPart(network).Gateway;
        // Refuse packets to addresses of the subnet for which there is no other route. They would otherwise leave
        // through the machine's default route.
        yield return new Route(network.Subnet, 0, Protocol: RouteProtocol);
        // Programs of this machine can connect to a virtual IP only if a route to it exists. The firewall rules later
        // replace the address by that of a backend.
        yield return new Route(Addressing.VirtualIps(network), device, Source: gateway, Protocol: RouteProtocol);
        foreach (var address in network.ChosenVirtualIps ?? [])
            yield return new Route(new IPNetwork(address, 32), device, Source: gateway, Protocol: RouteProtocol);
        foreach (var (_, part) in plan.PeersIn(network))
            foreach (var range in part.Ranges)
                yield return new Route(range, device, part.NextHop, OnLink: true, Source: gateway, Protocol: RouteProtocol);
    }
}

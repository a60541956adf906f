using System.Buffers.Binary;
using System.Net;

namespace Orchestrator.Linux.Netlink;

/// <summary>
/// A TCP connection as its client sees it. The server is the address to which the client connected, not the backend
/// that answers. Two connections may have the same addresses and ports. Then the kernel distinguishes them by their
/// conntrack zones.
/// </summary>
public sealed record TcpConnection(IPEndPoint Client, IPEndPoint Server, ushort Zone = 0);

/// <summary>
/// The kernel's table of connections (conntrack), for IPv4 or IPv6. Each network namespace has its own, and this class
/// uses that of the thread that opened this socket. Each request makes the kernel search the whole table, which takes
/// some time even if the table is empty.
/// </summary>
public sealed class ConntrackSocket(bool ipv6 = false) : IDisposable
{
    private const int Netfilter = 12;
    private const ushort Get = 0x101, Delete = 0x102;
    private const ushort TupleOriginal = 1, TupleReply = 2, ProtocolInfo = 4, Identity = 12, Filter = 25;
    private const ushort TcpInfo = 1, TcpState = 1;
    private const ushort TupleIp = 1, TupleProtocol = 2, TupleZone = 3, IpSource = 1, IpDestination = 2, Ipv6Source = 3, Ipv6Destination = 4;
    private const ushort ProtocolNumber = 1, ProtocolSourcePort = 2, ProtocolDestinationPort = 3;
    private const ushort FilterOriginal = 1, FilterReply = 2;
    private const uint MatchIpSource = 1, MatchProtocol = 8;
    private const byte Tcp = 6, Udp = 17;

    // These states are defined in include/uapi/linux/netfilter/nf_conntrack_tcp.h.
    private const byte Established = 3, CloseWait = 5;

    private readonly NetlinkSocket _socket = new(Netfilter);
    private readonly (ushort Source, ushort Destination) _address = ipv6 ? (Ipv6Source, Ipv6Destination) : (IpSource, IpDestination);

    private sealed record Flow(byte[] Original, byte[] Id, byte Protocol, ushort DestinationPort, IPAddress AnsweredBy, byte TcpState);

    /// <summary>Deletes the kernel's entries for UDP connections that this address answers. While an entry exists, all
    /// packets of that client go to the same server. After this call, the kernel chooses a server again for the next
    /// packet.</summary>
    /// <returns>The number of deleted entries.</returns>
    public int DeleteUdpAnsweredBy(IPAddress address) => DeleteAll(AnsweredBy(address, Udp), flow => flow.Protocol == Udp && flow.AnsweredBy.Equals(address)).Count;

    /// <summary>Lists the addresses that answer UDP connections through this machine.</summary>
    public IReadOnlyList<IPAddress> UdpAnswerers() => [.. _socket.Dump(Of(Udp), "list connections", Parse).Where(f => f.Protocol == Udp).Select(f => f.AnsweredBy).Distinct()];

    /// <summary>
    /// Deletes the kernel's records (conntrack) of all open TCP connections to servers whose addresses are in these
    /// networks.
    /// </summary>
    /// <returns>The deleted connections that neither side had begun to close.</returns>
    public IReadOnlyList<TcpConnection> DeleteTcpAnsweredBy(IReadOnlyCollection<IPNetwork> networks) =>
    [
        .. DeleteAll(Of(Tcp), flow => flow.Protocol == Tcp && flow.TcpState <= CloseWait && networks.Any(n => n.Contains(flow.AnsweredBy)))
            .Where(flow => flow.TcpState == Established).Select(ConnectionOf),
    ];

    /// <summary>
    /// Counts the open TCP connections through this machine for each of the addresses that answer them. Addresses
    /// without connections are not in the result.
    /// </summary>
    public IReadOnlyDictionary<IPAddress, int> CountTcp(IReadOnlyCollection<IPAddress> addresses) =>
        _socket.Dump(addresses.Count == 1 ? AnsweredBy(addresses.First(), Tcp) : Of(Tcp), "list connections", Parse)
            .Where(flow => flow.Protocol == Tcp && flow.TcpState is >= Established and <= CloseWait && addresses.Contains(flow.AnsweredBy))
            .CountBy(flow => flow.AnsweredBy).ToDictionary();

    /// <summary>Lists the TCP connections that these addresses answer, including those that have just ended.</summary>
    public IReadOnlyList<TrackedConnection> ListTcp(IReadOnlySet<IPAddress> addresses)
    {
        // Each request searches the whole table. But for a few addresses, that is cheaper than reading all entries.
        const int few = 4;
        IEnumerable<NetlinkMessage> dumps =
            addresses.Count <= few ? addresses.Select(address => AnsweredBy(address, Tcp)) : [Of(Tcp)];
        TrackedConnection? Choose(byte[] payload) =>
            Parse(payload) is { Protocol: Tcp } flow && addresses.Contains(flow.AnsweredBy) ? Track(flow) : null;
        return [.. dumps.SelectMany(dump => _socket.Dump(dump, "list connections", Choose))];
    }

    /// <summary>Deletes the kernel's records of UDP flows to these ports, so that it chooses a server again for
    /// the next packet. It reads the table once, because a service may publish thousands of ports.</summary>
    /// <returns>The number of deleted entries.</returns>
    public int DeleteUdpSentTo(IReadOnlySet<ushort> ports) => ports.Count == 0 ? 0
        : DeleteAll(Of(Udp), flow => flow.Protocol == Udp && ports.Contains(flow.DestinationPort)).Count;

    /// <summary>Deletes the records of connections that this address has opened.</summary>
    /// <param name="address">The client.</param>
    /// <param name="isMeant">Chooses by the server. Its port is 0 for protocols other than TCP and UDP.</param>
    public void DeleteStartedBy(IPAddress address, Func<IPEndPoint, bool> isMeant)
    {
        // The filter of some kernels compares IPv6 addresses wrongly.
        var dump = ipv6 ? Dump() : Dump()
            .Nest(TupleOriginal, tuple => tuple.Nest(TupleIp, ip => ip.Address(IpSource, address)))
            .Nest(Filter, filter => filter.Number(FilterOriginal, MatchIpSource));
        foreach (var flow in _socket.Dump(dump, "list connections", ParseOfAnyProtocol))
            if (AddressIn(flow, _address.Source).Equals(address)
                && isMeant(new IPEndPoint(AddressIn(flow, _address.Destination), flow.DestinationPort)))
                DeleteEntry(flow);
    }

    public void Dispose() => _socket.Dispose();

    private byte[] Header => [ipv6 ? (byte)10 : (byte)2, 0, 0, 0];

    private NetlinkMessage AnsweredBy(IPAddress address, byte protocol) => Dump()
        .Nest(TupleReply, tuple => tuple
            .Nest(TupleIp, ip => ip.Address(_address.Source, address))
            .Nest(TupleProtocol, p => p.Number(ProtocolNumber, protocol)))
        .Nest(Filter, filter => filter.Number(FilterReply, MatchIpSource | MatchProtocol));

    private NetlinkMessage Of(byte protocol) => Dump()
        .Nest(TupleOriginal, tuple => tuple.Nest(TupleProtocol, p => p.Number(ProtocolNumber, protocol)))
        .Nest(Filter, filter => filter.Number(FilterOriginal, MatchProtocol));

    private NetlinkMessage Dump() => new(Get, NetlinkFlags.Request | NetlinkFlags.Dump, Header);

    // The request to delete also contains the entry's id. Otherwise it could delete the entry of a new connection that
    // the client has opened from the same port since the table was read.
    private bool DeleteEntry(Flow flow) => _socket.Request(
        new NetlinkMessage(Delete, NetlinkFlags.Request | NetlinkFlags.Acknowledge, Header)
            .Bytes(TupleOriginal | 0x8000, flow.Original).Bytes(Identity, flow.Id),
        "delete connection", Errno.ENOENT);

    private List<Flow> DeleteAll(NetlinkMessage dump, Func<Flow, bool> chosen) =>
        [.. _socket.Dump(dump, "list connections", Parse).Where(chosen).Where(DeleteEntry)];

    private static IPAddress AddressIn(Flow flow, ushort attribute) =>
        new IPAddress(NetlinkAttributes.Find(NetlinkAttributes.Find(flow.Original, TupleIp), attribute));

    private Flow? ParseOfAnyProtocol(byte[] payload)
    {
        if (Parse(payload) is { } flow)
            return flow.Protocol is Tcp or Udp ? flow : flow with { DestinationPort = 0 };
        var original = NetlinkAttributes.Find(payload.AsSpan(4), TupleOriginal);
        var id = NetlinkAttributes.Find(payload.AsSpan(4), Identity);
        return original.IsEmpty ? null : new Flow(original.ToArray(), id.ToArray(), 0, 0, IPAddress.None, 0);
    }

    // Callers must check each entry again, because kernels before 5.8 ignore the filter and list everything.
    private Flow? Parse(byte[] payload)
    {
        var original = NetlinkAttributes.Find(payload.AsSpan(4), TupleOriginal);
        var reply = NetlinkAttributes.Find(payload.AsSpan(4), TupleReply);
        var protocol = NetlinkAttributes.Find(original, TupleProtocol);
        var number = NetlinkAttributes.Find(protocol, ProtocolNumber);
        var port = NetlinkAttributes.Find(protocol, ProtocolDestinationPort);
        var source = NetlinkAttributes.Find(NetlinkAttributes.Find(reply, TupleIp), _address.Source);
        var state = NetlinkAttributes.Find(NetlinkAttributes.Find(NetlinkAttributes.Find(payload.AsSpan(4), ProtocolInfo), TcpInfo), TcpState);
        return number.Length == 1 && port.Length == 2 && source.Length == (ipv6 ? 16 : 4)
            ? new Flow(original.ToArray(), NetlinkAttributes.Find(payload.AsSpan(4), Identity).ToArray(), number[0], BinaryPrimitives.ReadUInt16BigEndian(port), new IPAddress(source), state.Length == 1 ? state[0] : (byte)0)
            : null;
    }

    private TrackedConnection Track(Flow flow)
    {
        var connection = ConnectionOf(flow);
        return new TrackedConnection(
            BitConverter.ToUInt32(flow.Id), connection.Client.Address, connection.Server.Address, flow.AnsweredBy,
            IsOpen: flow.TcpState is > 0 and <= CloseWait);
    }

    private TcpConnection ConnectionOf(Flow flow)
    {
        var addresses = NetlinkAttributes.Find(flow.Original, TupleIp);
        var ports = NetlinkAttributes.Find(flow.Original, TupleProtocol);
        var port = BinaryPrimitives.ReadUInt16BigEndian(NetlinkAttributes.Find(ports, ProtocolSourcePort));
        var zone = NetlinkAttributes.Find(flow.Original, TupleZone);
        return new(
            new IPEndPoint(new IPAddress(NetlinkAttributes.Find(addresses, _address.Source)), port),
            new IPEndPoint(new IPAddress(NetlinkAttributes.Find(addresses, _address.Destination)), flow.DestinationPort),
            zone.Length == 2 ? BinaryPrimitives.ReadUInt16BigEndian(zone) : (ushort)0);
    }
}

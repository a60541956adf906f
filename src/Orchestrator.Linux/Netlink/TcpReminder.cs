using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Orchestrator.Linux.Netlink;

/// <summary>
/// Makes clients close connections whose server no longer exists. A client ignores a reset without the right sequence
/// number, which only the client knows. So this sends a second SYN+ACK, and the client repeats its last acknowledgement
/// (RFC 9293, 3.10.7.4). The machine that now has the server's address answers that with a valid reset.
/// </summary>
public static class TcpReminder
{
    private const int IpHeader = 20, Ipv6Header = 40, TcpHeader = 20;
    private const byte Tcp = 6, SynAck = 0x12;
    private const int SocketLevel = 1, SocketMark = 36;

    /// <summary>
    /// Sends a second SYN+ACK to the client of each connection. The calling thread must be in the network namespace
    /// through which the servers' packets were sent.
    /// </summary>
    /// <param name="connections">The connections, which must all use the same version of IP.</param>
    /// <param name="markOf">Returns the packet mark for a connection's conntrack zone. By this mark, the routing policy
    /// chooses the way back to the client.</param>
    public static void Send(IReadOnlyCollection<TcpConnection> connections, Func<ushort, uint> markOf)
    {
        if (connections.Count == 0)
            return;
        using var socket = new Socket(connections.First().Client.AddressFamily, SocketType.Raw, ProtocolType.Raw);
        foreach (var connection in connections)
        {
            try
            {
                socket.SetRawSocketOption(SocketLevel, SocketMark, BitConverter.GetBytes(markOf(connection.Zone)));
                socket.SendTo(Segment(connection), new IPEndPoint(connection.Client.Address, 0));
            }
            catch (SocketException)
            {
                // There is no route to the client, so it cannot be reached and needs no reset.
            }
        }
    }

    /// <summary>Makes the whole IP packet, with the server as its sender and the client as its receiver.</summary>
    public static byte[] Segment(TcpConnection connection)
    {
        var packet = connection.Client.AddressFamily == AddressFamily.InterNetworkV6 ? Ipv6Packet(connection) : Ipv4Packet(connection);
        var tcp = packet.AsSpan(^TcpHeader..);
        BinaryPrimitives.WriteUInt16BigEndian(tcp, (ushort)connection.Server.Port);
        BinaryPrimitives.WriteUInt16BigEndian(tcp[2..], (ushort)connection.Client.Port);
        (tcp[12], tcp[13]) = (TcpHeader / 4 << 4, SynAck);
        // Both IPv4 and IPv6 headers end with the two addresses, which the TCP checksum includes.
        var addresses = connection.Client.AddressFamily == AddressFamily.InterNetworkV6 ? 32 : 8;
        BinaryPrimitives.WriteUInt16BigEndian(tcp[16..], Checksum(packet.AsSpan(^(TcpHeader + addresses)..)));
        return packet;
    }

    private static byte[] Ipv4Packet(TcpConnection connection)
    {
        var packet = new byte[IpHeader + TcpHeader];
        (packet[0], packet[8], packet[9]) = (0x45, 64, Tcp);
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(2), (ushort)packet.Length);
        connection.Server.Address.TryWriteBytes(packet.AsSpan(12), out _);
        connection.Client.Address.TryWriteBytes(packet.AsSpan(16), out _);
        return packet;
    }

    private static byte[] Ipv6Packet(TcpConnection connection)
    {
        var packet = new byte[Ipv6Header + TcpHeader];
        (packet[0], packet[5], packet[6], packet[7]) = (0x60, TcpHeader, Tcp, 64);
        connection.Server.Address.TryWriteBytes(packet.AsSpan(8), out _);
        connection.Client.Address.TryWriteBytes(packet.AsSpan(24), out _);
        return packet;
    }

    // Computes the TCP checksum of the addresses, the segment, the protocol number and the length. The kernel fills in
    // the other checksum, that of the IPv4 header.
    private static ushort Checksum(ReadOnlySpan<byte> addressed)
    {
        uint sum = Tcp + TcpHeader;
        for (var at = 0; at < addressed.Length; at += 2)
            sum += BinaryPrimitives.ReadUInt16BigEndian(addressed[at..]);
        sum = (sum & 0xFFFF) + (sum >> 16);
        return (ushort)~(sum + (sum >> 16));
    }
}

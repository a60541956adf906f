using System.Buffers.Binary;
using System.Net;
using System.Text;

namespace Orchestrator.Tests.Engine.Networks;

/// <summary>Builds UDP packets with any sender's address, as a program with a raw socket can.</summary>
internal static class RawPacket
{
    private const int IpHeader = 20, UdpHeader = 8;

    public static byte[] Udp(IPEndPoint from, IPEndPoint to, string text)
    {
        var packet = new byte[IpHeader + UdpHeader + text.Length];
        (packet[0], packet[8], packet[9]) = (0x45, 64, 17);
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(2), (ushort)packet.Length);
        from.Address.TryWriteBytes(packet.AsSpan(12), out _);
        to.Address.TryWriteBytes(packet.AsSpan(16), out _);
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(10), Checksum(packet.AsSpan(0, IpHeader)));
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(IpHeader), (ushort)from.Port);
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(IpHeader + 2), (ushort)to.Port);
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(IpHeader + 4), (ushort)(UdpHeader + text.Length));
        Encoding.ASCII.GetBytes(text, packet.AsSpan(IpHeader + UdpHeader));
        return packet;
    }

    /// <summary>Builds an Ethernet frame.</summary>
    public static byte[] Frame(byte[] to, byte[] from, ushort type, byte[] content) => [.. to, .. from, (byte)(type >> 8), (byte)type, .. content];

    private static ushort Checksum(ReadOnlySpan<byte> header)
    {
        uint sum = 0;
        for (var at = 0; at < header.Length; at += 2)
            sum += BinaryPrimitives.ReadUInt16BigEndian(header[at..]);
        sum = (sum & 0xFFFF) + (sum >> 16);
        return (ushort)~(sum + (sum >> 16));
    }
}

using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Numerics;
using System.Runtime.InteropServices;
using Orchestrator.Linux;

namespace Orchestrator.Tests.Engine.Networks;

/// <summary>
/// Sends and receives the first packets of SCTP associations from a raw socket, because the test machine's kernel may
/// lack SCTP. Address translation and connection tracking need no such module.
/// </summary>
internal sealed partial class SctpSocket : IDisposable
{
    public const byte Init = 1, InitAck = 2;

    private const int Inet = 2, Raw = 3, Protocol = 132, IpHeader = 20, CommonHeader = 12, Chunk = 20;
    private const uint Tag = 0x01020304;

    private readonly Socket _socket;

    public SctpSocket(string netns)
    {
        _socket = Namespaces.InNetwork(
            netns, () => new Socket(new SafeSocketHandle(OpenSocket(Inet, Raw, Protocol), ownsHandle: true)));
        _socket.ReceiveTimeout = 2000;
    }

    /// <param name="From">The sender's address, with the port from the SCTP header.</param>
    /// <param name="Type">The type of the first chunk.</param>
    public sealed record Packet(IPEndPoint From, int ToPort, byte Type, bool IsIntact);

    public void Send(byte type, int fromPort, IPEndPoint to)
    {
        var packet = new byte[CommonHeader + Chunk];
        BinaryPrimitives.WriteUInt16BigEndian(packet, (ushort)fromPort);
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(2), (ushort)to.Port);
        // The first packet cannot know the other side's tag yet.
        BinaryPrimitives.WriteUInt32BigEndian(packet.AsSpan(4), type == Init ? 0 : Tag);
        (packet[CommonHeader], packet[CommonHeader + 3]) = (type, Chunk);
        BinaryPrimitives.WriteUInt32BigEndian(packet.AsSpan(CommonHeader + 4), Tag);
        BinaryPrimitives.WriteUInt32LittleEndian(packet.AsSpan(8), Checksum(packet));
        _socket.SendTo(packet, new IPEndPoint(to.Address, 0));
    }

    /// <returns>The packet, or null if none arrived in time.</returns>
    public Packet? Receive()
    {
        var buffer = new byte[1500];
        try
        {
            var length = _socket.Receive(buffer);
            var packet = buffer.AsSpan(IpHeader, length - IpHeader);
            var claimed = BinaryPrimitives.ReadUInt32LittleEndian(packet[8..]);
            packet.Slice(8, 4).Clear();
            return new(
                new IPEndPoint(new IPAddress(buffer.AsSpan(12, 4)), BinaryPrimitives.ReadUInt16BigEndian(packet)),
                BinaryPrimitives.ReadUInt16BigEndian(packet[2..]), packet[CommonHeader], Checksum(packet) == claimed);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.WouldBlock or SocketError.TimedOut)
        {
            return null;
        }
    }

    /// <summary>Answers the first packet, as a server that accepts the association does.</summary>
    public async Task<Packet?> AcceptAsync()
    {
        var received = await Task.Run(Receive);
        if (received is not null)
            Send(InitAck, received.ToPort, received.From);
        return received;
    }

    public void Dispose() => _socket.Dispose();

    private static uint Checksum(ReadOnlySpan<byte> packet)
    {
        var crc = uint.MaxValue;
        foreach (var value in packet)
            crc = BitOperations.Crc32C(crc, value);
        return ~crc;
    }

    [LibraryImport("libc", EntryPoint = "socket")]
    private static partial nint OpenSocket(int family, int type, int protocol);
}

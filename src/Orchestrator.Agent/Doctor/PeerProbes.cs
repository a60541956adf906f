using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.Doctor;

/// <summary>
/// Tests whether packets from other nodes arrive. Each node sends VXLAN packets to the port for containers' traffic,
/// with the number of a network that does not exist. A raw socket receives them after all firewall rules, before the
/// kernel drops them. So a packet that arrives proves that the path works in this direction.
/// </summary>
internal sealed class PeerProbes(NodeExamination examination, string nodeId, ushort port)
{
    /// <summary>
    /// The number of times that each node sends its test packets. The first packets may be lost, because the nodes do
    /// not start at exactly the same time.
    /// </summary>
    private const int Rounds = 8;
    private const uint Mark = 0x6f726364;
    private const int EthernetMtu = 1500;
    private const int IpAndUdpHeaders = 28, VxlanHeader = 8, MarkAt = VxlanHeader, SizeAt = 12, NamesAt = 16;
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(250);

    private readonly int _wholeBytes = examination.WholeBytes > 0 ? examination.WholeBytes : EthernetMtu;
    private readonly Dictionary<string, HeardPeer> _heard = new(StringComparer.Ordinal);

    /// <returns>The peers whose packets arrived.</returns>
    public async Task<IReadOnlyCollection<HeardPeer>> RunAsync(CancellationToken cancellationToken)
    {
        using var ears = new Socket(AddressFamily.InterNetwork, SocketType.Raw, System.Net.Sockets.ProtocolType.Udp);
        SocketFilter.TakeUdp(ears.SafeHandle, port, MarkAt, Mark);
        ears.Bind(new IPEndPoint(IPAddress.Any, 0));
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var listening = ListenAsync(ears, ending.Token);
        await SendAsync(cancellationToken);
        await ending.CancelAsync();
        await listening;
        return _heard.Values;
    }

    private async Task SendAsync(CancellationToken cancellationToken)
    {
        using var mouth = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, System.Net.Sockets.ProtocolType.Udp) { DontFragment = true };
        var (small, whole) = (Packet(isWhole: false), Packet(isWhole: true));
        var peers = examination.Peers.Where(p => IPAddress.TryParse(p.Address, out _))
            .Select(p => new IPEndPoint(IPAddress.Parse(p.Address), p.Port == 0 ? OverlayDevices.VxlanPort : p.Port))
            .ToList();
        for (var round = 0; round < Rounds; round++)
        {
            foreach (var peer in peers)
            {
                Send(mouth, small, peer);
                Send(mouth, whole, peer);
            }
            await Task.Delay(s_pause, cancellationToken);
        }
    }

    // Ignores errors, because the other node will report that the packet did not arrive.
    private static void Send(Socket socket, byte[] packet, IPEndPoint peer)
    {
        try
        {
            socket.SendTo(packet, peer);
        }
        catch (SocketException)
        {
        }
    }

    private byte[] Packet(bool isWhole)
    {
        var names = Encoding.UTF8.GetBytes($"{examination.Run} {nodeId} ");
        var packet = new byte[isWhole ? _wholeBytes - IpAndUdpHeaders : NamesAt + names.Length];
        // This flag of the VXLAN header says that it contains a network number. The next line writes the highest
        // possible number, which no network has.
        packet[0] = 0x08;
        packet.AsSpan(4, 3).Fill(0xff);
        BinaryPrimitives.WriteUInt32BigEndian(packet.AsSpan(MarkAt), Mark);
        BinaryPrimitives.WriteInt32BigEndian(packet.AsSpan(SizeAt), _wholeBytes);
        names.CopyTo(packet, NamesAt);
        return packet;
    }

    private async Task ListenAsync(Socket socket, CancellationToken cancellationToken)
    {
        var buffer = new byte[ushort.MaxValue];
        try
        {
            while (true)
                Hear(buffer.AsMemory(0, await socket.ReceiveAsync(buffer, cancellationToken)).Span);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
        }
    }

    private void Hear(ReadOnlySpan<byte> packet)
    {
        var payload = packet[((packet[0] & 15) * 4 + 8)..];
        if (payload.Length < NamesAt || Encoding.UTF8.GetString(payload[NamesAt..]).Split(' ') is not [var run, var peer, ..] || run != examination.Run || peer == nodeId)
            return;
        var size = BinaryPrimitives.ReadInt32BigEndian(payload[SizeAt..]);
        if (!_heard.TryGetValue(peer, out var heard))
            heard = _heard[peer] = new HeardPeer { NodeId = peer, WholeBytes = size };
        heard.FromAddress = new IPAddress(packet.Slice(12, 4)).ToString();
        heard.Whole |= packet.Length == size;
    }
}

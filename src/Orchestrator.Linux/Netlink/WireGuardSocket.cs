using System.Buffers.Binary;
using System.Net;

namespace Orchestrator.Linux.Netlink;

/// <summary>
/// Reads and changes the WireGuard devices of one network namespace (include/uapi/linux/wireguard.h). A device must
/// exist before this class is used, because the kernel loads the WireGuard module with the first device.
/// </summary>
public sealed class WireGuardSocket : IWireGuard
{
    private const int GenericNetlink = 16;
    private const ushort Control = 16;
    private const byte GetFamily = 3, GetDevice = 0, SetDevice = 1, Version = 1;
    private const ushort FamilyId = 1, FamilyName = 2;
    private const ushort DeviceName = 2, DevicePrivateKey = 3, DevicePublicKey = 4, DevicePort = 6, DevicePeers = 8;
    private const ushort PeerKey = 1, PeerFlags = 3, PeerEndpoint = 4, PeerKeepalive = 5, PeerAllowed = 9;
    private const ushort AllowedFamily = 1, AllowedAddress = 2, AllowedLength = 3;
    private const uint RemovePeer = 1, ReplaceAllowed = 2;
    private const ushort Inet = 2;

    private readonly NetlinkSocket _socket = new(GenericNetlink);
    private readonly ushort _family;

    /// <exception cref="LinuxException">The kernel has no WireGuard.</exception>
    public WireGuardSocket()
    {
        var message = new NetlinkMessage(Control, NetlinkFlags.Request, [GetFamily, Version, 0, 0]).Text(FamilyName, "wireguard");
        var answer = _socket.Get(message, "find WireGuard", p => p, Errno.ENOENT) ?? throw new LinuxException(Errno.ENOENT, "find WireGuard");
        _family = BitConverter.ToUInt16(NetlinkAttributes.Find(answer.AsSpan(4), FamilyId));
    }

    public WireGuardDevice Read(string device)
    {
        var parts = _socket.Dump(
            new NetlinkMessage(_family, NetlinkFlags.Request | NetlinkFlags.Dump, [GetDevice, Version, 0, 0]).Text(DeviceName, device), $"read {device}", p => p);
        var key = parts.Select(p => NetlinkAttributes.Find(p.AsSpan(4), DevicePublicKey).ToArray()).FirstOrDefault(k => k.Length > 0);
        var peers = parts.SelectMany(ParsePeers).GroupBy(peer => peer.Key).Select(Join);
        return new WireGuardDevice(key is null ? null : Convert.ToBase64String(key), [.. peers]);
    }

    public void SetKey(string device, byte[] privateKey, ushort port) =>
        _socket.Request(Change(device).Bytes(DevicePrivateKey, privateKey).Bytes(DevicePort, BitConverter.GetBytes(port)), $"give {device} a key");

    public void Put(string device, WireGuardPeer peer) => _socket.Request(
        Change(device).Nest(DevicePeers, peers => peers.Nest(0, one => Write(one, peer))),
        $"put peer {peer.Key} of {device}");

    public void Remove(string device, WireGuardPeer peer) => _socket.Request(
        Change(device).Nest(DevicePeers, peers => peers.Nest(0, one => one.Bytes(PeerKey, Convert.FromBase64String(peer.Key)).Number(PeerFlags, RemovePeer))),
        $"remove peer {peer.Endpoint} of {device}");

    public void Dispose() => _socket.Dispose();

    private NetlinkMessage Change(string device) =>
        new NetlinkMessage(_family, NetlinkFlags.Request | NetlinkFlags.Acknowledge, [SetDevice, Version, 0, 0]).Text(DeviceName, device);

    // The kernel expects a struct sockaddr_in: address family, port and address.
    private static byte[] ToSocketAddress(IPEndPoint endpoint)
    {
        var bytes = new byte[16];
        BitConverter.TryWriteBytes(bytes, Inet);
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(2), (ushort)endpoint.Port);
        endpoint.Address.TryWriteBytes(bytes.AsSpan(4), out _);
        return bytes;
    }

    private static List<WireGuardPeer> ParsePeers(byte[] payload)
    {
        var found = new List<WireGuardPeer>();
        foreach (var peer in new NetlinkAttributes(NetlinkAttributes.Find(payload.AsSpan(4), DevicePeers)))
        {
            var endpoint = NetlinkAttributes.Find(peer.Value, PeerEndpoint);
            var keepalive = NetlinkAttributes.Find(peer.Value, PeerKeepalive);
            found.Add(new WireGuardPeer(
                Convert.ToBase64String(NetlinkAttributes.Find(peer.Value, PeerKey)), ToEndpoint(endpoint),
                ParseAllowed(NetlinkAttributes.Find(peer.Value, PeerAllowed)),
                keepalive.IsEmpty ? 0 : BitConverter.ToUInt16(keepalive)));
        }
        return found;
    }

    private static IPEndPoint? ToEndpoint(ReadOnlySpan<byte> address) =>
        address.Length >= 8 && BitConverter.ToUInt16(address) == Inet
            ? new IPEndPoint(new IPAddress(address[4..8]), BinaryPrimitives.ReadUInt16BigEndian(address[2..])) : null;

    private static List<IPAddress> ParseAllowed(ReadOnlySpan<byte> list)
    {
        var found = new List<IPAddress>();
        foreach (var allowed in new NetlinkAttributes(list))
            found.Add(new IPAddress(NetlinkAttributes.Find(allowed.Value, AllowedAddress)));
        return found;
    }

    // The kernel continues a peer with many addresses in the next part of its answer.
    private static WireGuardPeer Join(IEnumerable<WireGuardPeer> parts) =>
        parts.First() with { Inside = [.. parts.SelectMany(part => part.Inside)] };

    private static void Write(NetlinkMessage message, WireGuardPeer peer)
    {
        message.Bytes(PeerKey, Convert.FromBase64String(peer.Key)).Number(PeerFlags, ReplaceAllowed)
            .Bytes(PeerKeepalive, BitConverter.GetBytes((ushort)peer.KeepaliveSeconds));
        if (peer.Endpoint is { } endpoint)
            message.Bytes(PeerEndpoint, ToSocketAddress(endpoint));
        message.Nest(PeerAllowed, all =>
        {
            foreach (var address in peer.Inside)
                all.Nest(0, allowed => allowed.Bytes(AllowedFamily, BitConverter.GetBytes(Inet))
                    .Address(AllowedAddress, address).Number(AllowedLength, (byte)32));
        });
    }
}

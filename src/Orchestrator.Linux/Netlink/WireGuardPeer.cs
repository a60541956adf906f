using System.Net;

namespace Orchestrator.Linux.Netlink;

/// <summary>The other end of a WireGuard tunnel.</summary>
/// <param name="Key">The peer's public key in base64, as <c>wg</c> prints it.</param>
/// <param name="Endpoint">The address to which encrypted packets for the peer are sent. With null, WireGuard uses the
/// address from which it has last heard the peer.</param>
/// <param name="Inside">The addresses in the tunnel that the peer leads to. Its packets must have one of them.</param>
/// <param name="KeepaliveSeconds">The longest pause between two packets to the peer, or 0 for no limit.</param>
public sealed record WireGuardPeer(
    string Key, IPEndPoint? Endpoint, IReadOnlyList<IPAddress> Inside, int KeepaliveSeconds = 0)
{
    internal const int KeyLength = 32;

    public static bool IsKey(string text) =>
        Convert.TryFromBase64String(text, new byte[KeyLength + 1], out var length) && length == KeyLength;

    /// <summary>True if a device that has the peer as <paramref name="found"/> needs no change.</summary>
    public bool IsMetBy(WireGuardPeer found) =>
        Key == found.Key && KeepaliveSeconds == found.KeepaliveSeconds
        && (Endpoint is null || Endpoint.Equals(found.Endpoint)) && Inside.ToHashSet().SetEquals(found.Inside);
}

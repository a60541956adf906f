using System.Net;

namespace Orchestrator.Transport;

/// <summary>The headers by which a follower or the HTTP API tells a server where a call comes from.</summary>
public static class FrontHeaders
{
    public const string Address = "x-orc-address", Key = "x-orc-front";

    public static string Format(IPAddress? address) =>
        $"{(address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address)}";

    /// <summary>Returns the key by which limits count a client. A client has a whole /64 of IPv6.</summary>
    public static string ClientOf(string address) =>
        IPAddress.TryParse(address, out var parsed) && parsed.GetAddressBytes() is { Length: 16 } bytes
            ? Convert.ToHexString(bytes.AsSpan(0, 8)) : address;
}

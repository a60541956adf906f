using System.Net;
using System.Net.Sockets;

namespace Orchestrator.Agent.Egress;

/// <summary>An element of a replica's sets in the kernel. Port 0 stands for all ports and protocols.</summary>
internal sealed record Destination(IPAddress Address, int Port)
{
    public bool IsIpv6 => Address.AddressFamily == AddressFamily.InterNetworkV6;

    public static Destination FromKey(byte[] key) => key.Length is 4 or 16
        ? new Destination(new IPAddress(key), 0)
        : new Destination(new IPAddress(key.AsSpan(..^4)), (key[^4] << 8) | key[^3]);

    public byte[] ToKey() =>
        Port == 0 ? Address.GetAddressBytes() : [.. Address.GetAddressBytes(), (byte)(Port >> 8), (byte)Port, 0, 0];

    public override string ToString() => new IPEndPoint(Address, Port).ToString();
}

using System.Buffers.Binary;
using System.Net;
using System.Text;

namespace Orchestrator.Http.Proxy;

/// <summary>
/// Reads the PROXY protocol, versions 1 and 2. With it, a proxy in front of this node sends its client's address at the
/// beginning of a connection. The header may be missing, for example in health checks of the proxy.
/// </summary>
internal static class ProxyProtocol
{
    private const int TextMax = 107, BinaryHead = 16, BinaryMax = 4096;

    private static ReadOnlySpan<byte> Signature => "\r\n\r\n\0\r\nQUIT\n"u8;

    /// <summary>
    /// Reads the PROXY header at the beginning of a connection, and keeps the data after it for the next read.
    /// </summary>
    /// <returns>False if the connection ended, or if the header is invalid.</returns>
    public static async Task<bool> TryReadAsync(Client client)
    {
        var buffer = new byte[BinaryHead + BinaryMax];
        var length = 0;
        while (true)
        {
            var count = await client.Raw.ReadAsync(buffer.AsMemory(length));
            length += count;
            var (taken, address) = Parse(buffer.AsSpan(0, length));
            if (taken >= 0)
            {
                client.Raw.Unread(buffer.AsSpan(taken, length - taken));
                client.Address = address ?? client.Address;
                return true;
            }
            if (taken == Broken || count == 0)
                return false;
        }
    }

    internal const int Incomplete = -1, Broken = -2;

    /// <summary>Reads the PROXY header at the beginning of the data.</summary>
    /// <returns>The length of the header, <see cref="Incomplete"/> or <see cref="Broken"/>; and the client's address or
    /// null.</returns>
    internal static (int Taken, IPAddress? Address) Parse(ReadOnlySpan<byte> data)
    {
        if (data.StartsWith(Signature))
            return ParseBinary(data);
        if (data.StartsWith("PROXY "u8))
            return ParseText(data);
        var isBeginning = Signature.StartsWith(data) || "PROXY "u8.StartsWith(data);
        return (isBeginning ? Incomplete : 0, null);
    }

    private static (int, IPAddress?) ParseText(ReadOnlySpan<byte> data)
    {
        var end = data.IndexOf("\r\n"u8);
        if (end < 0 || end > TextMax)
            return (data.Length > TextMax ? Broken : Incomplete, null);
        var parts = Encoding.Latin1.GetString(data[..end]).Split(' ');
        if (parts[1] == "UNKNOWN")
            return (end + 2, null);
        return parts.Length == 6 && parts[1] is "TCP4" or "TCP6" && IPAddress.TryParse(parts[2], out var address)
            ? (end + 2, address) : (Broken, null);
    }

    private static (int, IPAddress?) ParseBinary(ReadOnlySpan<byte> data)
    {
        if (data.Length < BinaryHead)
            return (Incomplete, null);
        var (command, family, length) = (data[12], data[13] >> 4, BinaryPrimitives.ReadUInt16BigEndian(data[14..]));
        if (command >> 4 != 2 || (command & 15) > 1 || length > BinaryMax)
            return (Broken, null);
        if (data.Length < BinaryHead + length)
            return (Incomplete, null);
        var size = (command & 15) == 0 ? 0 : family switch { 1 => 4, 2 => 16, _ => 0 };
        return size > length ? (Broken, null)
            : (BinaryHead + length, size == 0 ? null : new IPAddress(data.Slice(BinaryHead, size)));
    }
}

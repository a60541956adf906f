using System.Net;
using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Proxy;

/// <summary>
/// Writes the X-Forwarded headers, which tell a replica where a request comes from. All requests of a connection get
/// the same headers, unless a trusted proxy in front of this node has added some.
/// </summary>
internal sealed class ForwardingHeaders
{
    private readonly byte[] _address, _scheme;
    private readonly IPAddress? _peer;
    private readonly HttpSettings _settings;

    public ForwardingHeaders(IPAddress? address, bool isTls, HttpSettings settings, string? preview = null)
    {
        (_peer, _settings, Preview) = (Plain(address), settings, preview);
        var writer = new ByteWriter();
        AccessLine.WriteAddress(writer, address);
        (_address, _scheme, IsTrusted) = (writer.Written.ToArray(), isTls ? "https"u8.ToArray() : "http"u8.ToArray(),
            preview is null && settings.IsTrusted(address));
        writer.Release();
    }

    /// <summary>The preview whose container is the client, or null. Such a client reaches no other routes.</summary>
    public string? Preview { get; }

    /// <summary>True if the client is a trusted proxy, whose X-Forwarded headers are kept.</summary>
    public bool IsTrusted { get; }

    public void Write(ByteWriter writer, MessageHead head, ReadOnlySpan<byte> host)
    {
        writer.Write("X-Forwarded-For: "u8);
        if (IsTrusted)
            WriteEarlier(writer, head);
        writer.Write(_address);
        if (!IsTrusted || Find(head, "x-forwarded-proto"u8).IsEmpty)
        {
            writer.Write("\r\nX-Forwarded-Proto: "u8);
            writer.Write(_scheme);
        }
        if (!IsTrusted || Find(head, "x-forwarded-host"u8).IsEmpty)
        {
            writer.Write("\r\nX-Forwarded-Host: "u8);
            writer.Write(host);
        }
        writer.Write("\r\n"u8);
    }

    /// <summary>
    /// Returns the address from which the request comes. If trusted proxies have passed it on, this is the address that
    /// they report. It is null if their report is no address, because a proxy's own address may have more rights.
    /// </summary>
    public IPAddress? Origin(MessageHead head)
    {
        var origin = _peer;
        if (!IsTrusted)
            return origin;
        var earlier = Earlier(head).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        for (var i = earlier.Length - 1; i >= 0 && _settings.IsTrusted(origin); i--)
            origin = IPEndPoint.TryParse(earlier[i], out var before) ? Plain(before.Address) : null;
        return origin;
    }

    /// <summary>
    /// True if the client's header with this name, such as X-Forwarded-Host, is passed on to the replica. Only trusted
    /// proxies may send these headers. X-Forwarded-For is always written anew, with the client's address added.
    /// </summary>
    public bool Passes(ReadOnlySpan<byte> name) => IsTrusted && !IsFor(name);

    /// <summary>True if a trusted proxy reports that its client used TLS.</summary>
    public bool SaysTls(MessageHead head) =>
        IsTrusted && System.Text.Ascii.EqualsIgnoreCase(Find(head, "x-forwarded-proto"u8), "https"u8);

    private static IPAddress? Plain(IPAddress? address) =>
        address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address;

    private static string Earlier(MessageHead head)
    {
        var writer = new ByteWriter();
        WriteEarlier(writer, head);
        var text = System.Text.Encoding.Latin1.GetString(writer.Written.Span).TrimEnd(' ', ',');
        writer.Release();
        return text;
    }

    private static void WriteEarlier(ByteWriter writer, MessageHead head)
    {
        foreach (ref readonly var line in head.Lines)
            if (line.Kind == HeaderKind.Forwarding && IsFor(head.Name(line)) && line.ValueLength > 0)
            {
                writer.Write(head.Value(line));
                writer.Write(", "u8);
            }
    }

    private static bool IsFor(ReadOnlySpan<byte> name) => System.Text.Ascii.EqualsIgnoreCase(name, "x-forwarded-for"u8);

    private static ReadOnlySpan<byte> Find(MessageHead head, ReadOnlySpan<byte> name)
    {
        foreach (ref readonly var line in head.Lines)
            if (line.Kind == HeaderKind.Forwarding && System.Text.Ascii.EqualsIgnoreCase(head.Name(line), name))
                return head.Value(line);
        return default;
    }
}

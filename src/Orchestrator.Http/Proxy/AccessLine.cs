using System.Buffers;
using System.Globalization;
using System.Net;
using System.Text;
using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Proxy;

/// <summary>
/// Writes a line of the access log. It has the combined format of other web servers, followed by the host, the service,
/// the replica that answered, and the duration in seconds.
/// </summary>
internal static class AccessLine
{
    // Only these bytes are written unchanged. All others are escaped, because a client could otherwise add lines to
    // the log, or send control characters to a terminal that shows it.
    private static readonly SearchValues<byte> s_plain = SearchValues.Create(
        [.. Enumerable.Range(' ', 95).Select(b => (byte)b).Where(b => b is not ((byte)'"' or (byte)'\\'))]);

    private static Second s_second = new(0, []);

    public static void Write(ByteWriter line, in RequestNote note, DateTimeOffset now)
    {
        WriteAddress(line, note.Client);
        line.Write(" - - ["u8);
        line.Write(Time(now));
        line.Write("] \""u8);
        WriteQuoted(line, note.Line);
        line.Write("\" "u8);
        line.Write(note.Status);
        line.Write(" "u8);
        line.Write(note.Sent);
        line.Write(" \""u8);
        WriteQuoted(line, note.Referer);
        line.Write("\" \""u8);
        WriteQuoted(line, note.UserAgent);
        line.Write("\" "u8);
        WriteEnd(line, note);
    }

    /// <summary>Writes an IPv4 address in its usual form, even if the socket reports it as an IPv6 address.</summary>
    public static void WriteAddress(ByteWriter line, IPAddress? address)
    {
        Span<byte> text = stackalloc byte[65];
        if (address is null)
            line.Write("-"u8);
        else if ((address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).TryFormat(text, out var length))
            line.Write(text[..length]);
    }

    private static void WriteEnd(ByteWriter line, in RequestNote note)
    {
        WriteHost(line, note.Host);
        line.Write(" "u8);
        line.WriteLatin1(note.Service.Length == 0 ? "-" : note.Service);
        line.Write(" "u8);
        line.Write(note.Backend is null ? "-"u8 : note.Backend.Name);
        line.Write(" "u8);
        var milliseconds = (long)note.Took.TotalMilliseconds;
        line.Write(milliseconds / 1000);
        line.Write("."u8);
        line.Write([(byte)('0' + (milliseconds / 100 % 10)), (byte)('0' + (milliseconds / 10 % 10)),
            (byte)('0' + (milliseconds % 10)), (byte)'\n']);
    }

    private static void WriteHost(ByteWriter line, ReadOnlySpan<char> host)
    {
        Span<byte> bytes = host.Length <= 256 ? stackalloc byte[256] : new byte[host.Length];
        WriteQuoted(line, host.IsEmpty ? "-"u8 : bytes[..Encoding.Latin1.GetBytes(host, bytes)]);
    }

    private static void WriteQuoted(ByteWriter line, ReadOnlySpan<byte> text)
    {
        while (text.IndexOfAnyExcept(s_plain) is >= 0 and var at)
        {
            line.Write(text[..at]);
            line.Write(text[at] is (byte)'"' or (byte)'\\'
                ? [(byte)'\\', text[at]] : Encoding.ASCII.GetBytes($"\\x{text[at]:x2}"));
            text = text[(at + 1)..];
        }
        line.Write(text);
    }

    // Returns the time in the format of the access log. The text is reused, because many requests end within the same
    // second.
    private static byte[] Time(DateTimeOffset now)
    {
        var second = now.ToUnixTimeSeconds();
        if (s_second is var last && last.Number == second)
            return last.Text;
        var text = Encoding.ASCII.GetBytes(now.UtcDateTime.ToString("dd/MMM/yyyy:HH:mm:ss +0000",
            CultureInfo.InvariantCulture));
        s_second = new Second(second, text);
        return text;
    }

    private sealed record Second(long Number, byte[] Text);
}

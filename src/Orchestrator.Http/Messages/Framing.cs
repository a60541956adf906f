using System.Text;

namespace Orchestrator.Http.Messages;

internal enum BodyKind : byte
{
    None,
    Length,
    Chunked,
    UntilClose,
}

/// <summary>The way in which the end of a message's body is marked: by its length, by chunks, or by the end of the
/// connection.</summary>
internal readonly record struct Framing(BodyKind Kind, long Length = 0)
{
    private const int DigitsMax = 18;

    /// <summary>Reads from the headers how the end of the request's body is marked.</summary>
    /// <returns>Null if the headers are invalid, see <see cref="MessageHead.Error"/>.</returns>
    public static Framing? OfRequest(MessageHead head)
    {
        var framing = Read(head, new Framing(BodyKind.None));
        if (framing is { Kind: BodyKind.Chunked } && head.Minor == 0)
            return Refuse(head, "HTTP/1.0 has no Transfer-Encoding");
        return framing;
    }

    /// <summary>Reads from the headers how the end of the response's body is marked. A response to a HEAD request has
    /// no body.</summary>
    /// <returns>Null if the headers are invalid, see <see cref="MessageHead.Error"/>.</returns>
    public static Framing? OfResponse(MessageHead head, bool isHead) =>
        isHead || head.Status is < 200 or 204 or 304
            ? new Framing(BodyKind.None) : Read(head, new Framing(BodyKind.UntilClose));

    // These checks prevent request smuggling. If this proxy and the replica disagreed where a message ends, an attacker
    // could hide a second request in the first one.
    private static Framing? Read(MessageHead head, Framing otherwise)
    {
        var (lengths, encodings) = (head.CountOf(HeaderKind.ContentLength), head.CountOf(HeaderKind.TransferEncoding));
        if (lengths + encodings == 0)
            return otherwise;
        if (lengths > 0 && encodings > 0)
            return Refuse(head, "there are both Content-Length and Transfer-Encoding");
        if (lengths > 1 || encodings > 1)
            return Refuse(head, "there is more than one Content-Length or Transfer-Encoding");
        if (encodings > 0)
            return Ascii.EqualsIgnoreCase(head.Value(HeaderKind.TransferEncoding), "chunked"u8)
                ? new Framing(BodyKind.Chunked) : Refuse(head, "the Transfer-Encoding is not chunked");
        return TryNumber(head.Value(HeaderKind.ContentLength)) is { } length
            ? new Framing(length == 0 ? BodyKind.None : BodyKind.Length, length)
                : Refuse(head, "the Content-Length is not a number");
    }

    private static long? TryNumber(ReadOnlySpan<byte> text)
    {
        if (text.Length is 0 or > DigitsMax)
            return null;
        var number = 0L;
        foreach (var digit in text)
            if (char.IsAsciiDigit((char)digit))
                number = (number * 10) + digit - '0';
            else
                return null;
        return number;
    }

    private static Framing? Refuse(MessageHead head, string error)
    {
        head.Error = error;
        return null;
    }
}

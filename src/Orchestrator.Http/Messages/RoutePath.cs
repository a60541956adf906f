using System.Text;

namespace Orchestrator.Http.Messages;

/// <summary>
/// Converts the path of a request to the form that is compared with the routes. Replicas get the path as the client
/// sent it.
/// </summary>
internal static class RoutePath
{
    /// <param name="target">The target of the request, with its query.</param>
    /// <param name="path">The buffer for the result. It must be at least one character longer than the target, because
    /// an empty path becomes "/".</param>
    /// <returns>The length of the result.</returns>
    public static int Normalize(ReadOnlySpan<byte> target, Span<char> path)
    {
        var end = target.IndexOfAny((byte)'?', (byte)'#');
        var raw = end < 0 ? target : target[..end];
        if (raw.IsEmpty || raw[0] != '/')
        {
            path[0] = '/';
            return 1;
        }
        var length = raw.Contains((byte)'%') ? Decode(raw, path) : Encoding.Latin1.GetChars(raw, path);
        return path[..length].IndexOf("/.") < 0 ? length : RemoveDots(path[..length]);
    }

    // Decodes %XX sequences except an encoded slash, because that is a part of a name and does not begin a new segment.
    private static int Decode(ReadOnlySpan<byte> raw, Span<char> path)
    {
        var length = 0;
        for (var i = 0; i < raw.Length; i++)
            if (raw[i] == '%' && i + 2 < raw.Length && Hex(raw[i + 1], raw[i + 2]) is >= 0 and not '/' and var code)
            {
                path[length++] = (char)code;
                i += 2;
            }
            else
                path[length++] = (char)raw[i];
        return length;
    }

    private static int Hex(byte high, byte low) =>
        char.IsAsciiHexDigit((char)high) && char.IsAsciiHexDigit((char)low) ? (Digit(high) << 4) | Digit(low) : -1;

    private static int Digit(byte digit) => digit <= '9' ? digit - '0' : (digit | 0x20) - 'a' + 10;

    private static int RemoveDots(Span<char> path)
    {
        var length = 0;
        for (var at = 0; at < path.Length;)
        {
            var next = path[(at + 1)..].IndexOf('/') is >= 0 and var slash ? at + 1 + slash : path.Length;
            var part = path[(at + 1)..next];
            if (part is ".." or ".")
            {
                length = part.Length == 2 ? Math.Max(0, path[..length].LastIndexOf('/')) : length;
                // Keep the last slash, because "/a/." and "/a/b/.." mean "/a/".
                if (next == path.Length)
                    path[length++] = '/';
            }
            else
            {
                path[at..next].CopyTo(path[length..]);
                length += next - at;
            }
            at = next;
        }
        return length;
    }
}

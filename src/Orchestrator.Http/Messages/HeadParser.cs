using System.Buffers;

namespace Orchestrator.Http.Messages;

internal enum HeadState
{
    Complete,
    /// <summary>More data must arrive, because the first line and the headers are not complete yet.</summary>
    Incomplete,
    /// <summary>The first line or a header is invalid, see <see cref="MessageHead.Error"/>.</summary>
    Bad,
}

/// <summary>
/// Parses the first line and the headers of HTTP/1 messages. It refuses everything that the replica could understand
/// differently, because an attacker could then hide a second request (request smuggling).
/// </summary>
internal static class HeadParser
{
    private static readonly SearchValues<byte> s_nameBytes = SearchValues.Create(
        "!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"u8);

    // Some clients do not encode bytes above 127 in the URL, so these bytes are accepted.
    private static readonly SearchValues<byte> s_notInTargets =
        SearchValues.Create([.. Enumerable.Range(0, 33).Select(b => (byte)b), 127]);

    private static readonly SearchValues<byte> s_notInLines = SearchValues.Create([0, (byte)'\r']);

    public static HeadState ParseRequest(MessageHead head, byte[] buffer, int start, int end)
    {
        head.Begin(buffer);
        // Skip empty lines before the request, because some clients send one after a body.
        while (start < end && buffer[start] is (byte)'\r' or (byte)'\n')
            start++;
        var state = NextLine(head, start, end, out var lineEnd, out var next);
        return state != HeadState.Complete ? state
            : !ReadRequestLine(head, start, lineEnd) ? HeadState.Bad
            : ReadHeaders(head, next, end);
    }

    public static HeadState ParseResponse(MessageHead head, byte[] buffer, int start, int end)
    {
        head.Begin(buffer);
        var state = NextLine(head, start, end, out var lineEnd, out var next);
        return state != HeadState.Complete ? state
            : !ReadStatusLine(head, start, lineEnd) ? HeadState.Bad
            : ReadHeaders(head, next, end);
    }

    /// <summary>
    /// Parses the trailers, which are headers after a chunked body. They have the same form as the headers before it.
    /// </summary>
    public static HeadState ParseTrailers(MessageHead head, byte[] buffer, int start, int end)
    {
        head.Begin(buffer);
        return ReadHeaders(head, start, end);
    }

    /// <summary>
    /// Finds the end of a line. <paramref name="lineEnd"/> is before the line break, and <paramref name="next"/> after
    /// it.
    /// </summary>
    private static HeadState NextLine(MessageHead head, int start, int end, out int lineEnd, out int next)
    {
        var length = head.Buffer.AsSpan(start, end - start).IndexOf((byte)'\n');
        next = start + length + 1;
        lineEnd = next - 1;
        if (length < 0)
            return HeadState.Incomplete;
        if (length > 0 && head.Buffer[lineEnd - 1] == '\r')
            lineEnd--;
        return head.Buffer.AsSpan(start, lineEnd - start).ContainsAny(s_notInLines)
            ? Refuse(head, "a line contains a control character") : HeadState.Complete;
    }

    private static HeadState ReadHeaders(MessageHead head, int start, int end)
    {
        while (true)
        {
            var state = NextLine(head, start, end, out var lineEnd, out var next);
            if (state != HeadState.Complete)
                return state;
            if (lineEnd == start)
            {
                head.End = next;
                return HeadState.Complete;
            }
            if (!ReadHeader(head, start, lineEnd))
                return HeadState.Bad;
            start = next;
        }
    }

    private static bool ReadHeader(MessageHead head, int start, int end)
    {
        var line = head.Buffer.AsSpan(start, end - start);
        var colon = line.IndexOf((byte)':');
        if (line[0] is (byte)' ' or (byte)'\t')
            return Fail(head, "a header is continued on a second line");
        if (colon <= 0 || line[..colon].ContainsAnyExcept(s_nameBytes))
            return Fail(head, "a header has an invalid name");
        var (from, to) = (colon + 1, line.Length);
        while (from < to && line[from] is (byte)' ' or (byte)'\t')
            from++;
        while (to > from && line[to - 1] is (byte)' ' or (byte)'\t')
            to--;
        head.Add(new HeaderLine(start, colon, start + from, to - from, HeaderKinds.Of(line[..colon])));
        return true;
    }

    private static bool ReadRequestLine(MessageHead head, int start, int end)
    {
        head.LineAt = start..end;
        var line = head.Line;
        var (first, last) = (line.IndexOf((byte)' '), line.LastIndexOf((byte)' '));
        if (first <= 0 || line[..first].ContainsAnyExcept(s_nameBytes) || last == first)
            return Fail(head, "the first line is not a request of HTTP/1");
        if (!ReadVersion(head, line[(last + 1)..]))
            return Fail(head, "the version is neither HTTP/1.0 nor HTTP/1.1");
        var target = line[(first + 1)..last];
        if (target.IsEmpty || target.ContainsAny(s_notInTargets))
            return Fail(head, "the address contains a space or a control character");
        (head.MethodAt, head.TextAt) = (start..(start + first), (start + first + 1)..(start + last));
        return true;
    }

    private static bool ReadStatusLine(MessageHead head, int start, int end)
    {
        var line = head.Buffer.AsSpan(start, end - start);
        if (line.Length < 12 || !ReadVersion(head, line[..8]) || line[8] != ' '
            || (line.Length > 12 && line[12] != ' '))
            return Fail(head, "the first line is not a response of HTTP/1");
        foreach (var digit in line[9..12])
        {
            if (!char.IsAsciiDigit((char)digit))
                return Fail(head, "the status is not a number");
            head.Status = (head.Status * 10) + digit - '0';
        }
        head.TextAt = Math.Min(start + 13, end)..end;
        return head.Status >= 100 || Fail(head, "the status is below 100");
    }

    private static bool ReadVersion(MessageHead head, ReadOnlySpan<byte> text)
    {
        if (text.Length != 8 || !text.StartsWith("HTTP/1."u8) || !char.IsAsciiDigit((char)text[7]))
            return false;
        head.Minor = text[7] - '0';
        return true;
    }

    private static HeadState Refuse(MessageHead head, string error)
    {
        head.Error = error;
        return HeadState.Bad;
    }

    private static bool Fail(MessageHead head, string error)
    {
        head.Error = error;
        return false;
    }
}

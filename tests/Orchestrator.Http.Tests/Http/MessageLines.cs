using System.Globalization;
using System.Text;

namespace Orchestrator.Tests.Http;

/// <summary>
/// Writes HTTP messages in a form that can be compared. Headers are sorted by name, and bodies have no chunks.
/// </summary>
internal static class MessageLines
{
    private const int LengthMax = 100;

    public static IEnumerable<string> OfRequest(string text)
    {
        var body = text.IndexOf("\r\n\r\n", StringComparison.Ordinal) + 4;
        return Lines("replica", text[..body], Body(text[..body], text[body..], "").Lines);
    }

    /// <param name="text">All responses on a connection.</param>
    /// <param name="isHead">True if the first request had the method HEAD.</param>
    public static IEnumerable<string> OfAnswers(string text, bool isHead)
    {
        var lines = new List<string>();
        while (text.Length > 0)
        {
            var start = text.IndexOf("\r\n\r\n", StringComparison.Ordinal) + 4;
            if (start < 4 || !text.StartsWith("HTTP/", StringComparison.Ordinal))
                return [.. lines, $"client: {Shorten(text)}"];
            var (head, status) = (text[..start], text.Split(' ')[1]);
            var hasBody = !isHead && status is not ("204" or "304") && status[0] != '1';
            var (body, rest) = hasBody ? Body(head, text[start..], null) : ([], text[start..]);
            // The texts of a proxy's own responses may differ.
            lines.AddRange(status[0] != '1' && !head.Contains("\r\nServer: replica\r\n", StringComparison.Ordinal)
                ? [$"client: {status} by the proxy"] : Lines("client", head, body));
            (text, isHead) = (rest, isHead && status[0] == '1');
        }
        return lines;
    }

    /// <summary>The headers by their names in lower case. Those with the same name are joined.</summary>
    public static Dictionary<string, string> Headers(string head) =>
        head.TrimEnd().Split("\r\n").Skip(1).Select(l => l.Split(':', 2))
            .GroupBy(l => l[0].ToLowerInvariant(), l => l.Length > 1 ? l[1].Trim(' ', '\t') : "no colon")
            .ToDictionary(g => g.Key, g => string.Join(" | ", g));

    public static int ChunkSize(string line) =>
        int.TryParse(line.Split(';')[0].Trim(), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var size)
            ? size : 0;

    private static IEnumerable<string> Lines(string side, string head, IEnumerable<string> body) =>
        // Connections of HTTP/1.1 stay open by default, so this header has no effect.
        Headers(head).Where(h => h is not { Key: "connection", Value: "keep-alive" })
            .OrderBy(h => h.Key, StringComparer.Ordinal).Select(h => $"{h.Key}: {h.Value}")
            .Prepend(head.Split("\r\n")[0]).Concat(body).Select(l => $"{side}: {Shorten(l)}");

    /// <param name="otherwise">The body of a message without a length; null for all following text.</param>
    private static (IEnumerable<string> Lines, string After) Body(string head, string text, string? otherwise)
    {
        var headers = Headers(head);
        if (headers.ContainsKey("transfer-encoding"))
            return Chunks(text);
        if (!headers.TryGetValue("content-length", out var length))
            return otherwise is null ? ([$"body {text}"], "") : ([], text);
        var size = int.Parse(length.Split(' ')[0], CultureInfo.InvariantCulture);
        return size > text.Length
            ? ([$"body {text}", "the body breaks off"], "") : ([$"body {text[..size]}"], text[size..]);
    }

    private static (IEnumerable<string> Lines, string After) Chunks(string text)
    {
        var body = new StringBuilder();
        for (var at = 0; text.IndexOf("\r\n", at, StringComparison.Ordinal) is >= 0 and var end;)
        {
            var size = ChunkSize(text[at..end]);
            if (size == 0)
                return Trailers(body, text, end);
            body.Append(text, end + 2, Math.Min(size, text.Length - end - 2));
            if (end + size + 4 > text.Length)
                break;
            at = end + size + 4;
        }
        return ([$"body {body}", "the body breaks off"], "");
    }

    private static (IEnumerable<string> Lines, string After) Trailers(StringBuilder body, string text, int end)
    {
        var last = text.IndexOf("\r\n\r\n", end, StringComparison.Ordinal);
        var trailers = last > end ? text[(end + 2)..last].Split("\r\n").Select(t => $"trailer {t}") : [];
        return ([$"body {body}", .. trailers], last < 0 ? "" : text[(last + 4)..]);
    }

    // Shortens a long text. The length and the sum of the characters still show whether two texts differ.
    private static string Shorten(string text) => text.Length <= LengthMax
        ? text : $"{text[..40]}... {text.Length} bytes, sum {text.Sum(c => (long)c)}";
}

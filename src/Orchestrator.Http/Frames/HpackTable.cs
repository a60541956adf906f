using System.Text;

namespace Orchestrator.Http.Frames;

/// <summary>A header in the table for compressed headers (HPACK).</summary>
internal sealed record HpackEntry(byte[] Name, byte[] Value)
{
    public int Size => Name.Length + Value.Length + 32;
}

/// <summary>
/// The table for compressed headers of HTTP/2 (HPACK). Each header has a number. The headers that the standard defines
/// come first, and then those that the client has sent, the newest first.
/// </summary>
internal sealed class HpackTable
{
    public const int SizeMax = 4096;

    private static readonly HpackEntry[] s_known =
    [
        .. """
            :authority|:method=GET|:method=POST|:path=/|:path=/index.html|:scheme=http|:scheme=https|:status=200
            |:status=204|:status=206|:status=304|:status=400|:status=404|:status=500|accept-charset
            |accept-encoding=gzip, deflate|accept-language|accept-ranges|accept|access-control-allow-origin|age|allow
            |authorization|cache-control|content-disposition|content-encoding|content-language|content-length
            |content-location|content-range|content-type|cookie|date|etag|expect|expires|from|host|if-match
            |if-modified-since|if-none-match|if-range|if-unmodified-since|last-modified|link|location|max-forwards
            |proxy-authenticate|proxy-authorization|range|referer|refresh|retry-after|server|set-cookie
            |strict-transport-security|transfer-encoding|user-agent|vary|via|www-authenticate
            """.ReplaceLineEndings("").Split('|').Select(Entry),
    ];

    private readonly LinkedList<HpackEntry> _sent = [];
    private int _size, _limit = SizeMax;

    /// <summary>Finds a header by its number.</summary>
    /// <returns>Null if the table has no header with this number.</returns>
    public HpackEntry? Find(int number)
    {
        if (number < 1 || number > s_known.Length + _sent.Count)
            return null;
        if (number <= s_known.Length)
            return s_known[number - 1];
        var node = _sent.First!;
        for (var i = s_known.Length + 1; i < number; i++)
            node = node.Next!;
        return node.Value;
    }

    public void Add(HpackEntry entry)
    {
        _sent.AddFirst(entry);
        _size += entry.Size;
        Shrink();
    }

    /// <summary>Sets the largest size of the table, as the client asks for it.</summary>
    /// <returns>False if the size exceeds the limit for the connection.</returns>
    public bool TryLimit(int size)
    {
        _limit = Math.Min(size, SizeMax);
        Shrink();
        return size <= SizeMax;
    }

    private void Shrink()
    {
        while (_size > _limit)
        {
            _size -= _sent.Last!.Value.Size;
            _sent.RemoveLast();
        }
    }

    private static HpackEntry Entry(string text)
    {
        var end = text.IndexOf('=', StringComparison.Ordinal);
        return new HpackEntry(Encoding.ASCII.GetBytes(end < 0 ? text : text[..end]), end < 0
            ? [] : Encoding.ASCII.GetBytes(text[(end + 1)..]));
    }
}

using System.Globalization;

namespace Orchestrator.Registry;

/// <summary>The part of a blob that a client wants.</summary>
/// <param name="IsPart">False if the client wants the whole blob.</param>
internal readonly record struct ByteRange(long Offset, long Count, bool IsPart)
{
    private const string Unit = "bytes=";

    /// <summary>Reads the header Range of a request. Other units and lists of ranges are ignored, as HTTP
    /// allows.</summary>
    /// <returns>Null if the blob has no such range.</returns>
    public static ByteRange? Parse(string? header, long size)
    {
        if (header is null || !header.StartsWith(Unit, StringComparison.OrdinalIgnoreCase) || header.Contains(','))
            return new ByteRange(0, size, IsPart: false);
        if (header[Unit.Length..].Trim().Split('-') is not [var first, var last])
            return null;
        if (first.Length == 0)
            return Number(last) is > 0 and var count && size > 0 ? Part(Math.Max(0, size - count), size - 1) : null;
        var to = last.Length == 0 ? size - 1 : Number(last);
        return Number(first) is { } from && from < size && to >= from ? Part(from, Math.Min(to.Value, size - 1)) : null;
    }

    private static ByteRange Part(long first, long last) => new(first, last - first + 1, IsPart: true);

    private static long? Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}

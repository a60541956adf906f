namespace Orchestrator.Http.Frames;

/// <summary>
/// Decodes the texts in compressed headers of HTTP/2, which use a Huffman code (RFC 7541, appendix B).
/// </summary>
internal static class Huffman
{
    private const int FastBits = 10, LengthMax = 30, End = 256;

    // The length of each symbol's code in bits. The codes follow from this: they are assigned by length, and then in
    // the order of the symbols.
    private static readonly byte[] s_lengths =
    [
        13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28,
        28, 28, 28, 28, 28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6,
        5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7,
        7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6,
        15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7,
        7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23,
        24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20, 22, 22, 23, 23, 21,
        23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23,
        26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26, 27, 24,
        21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23,
        26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30,
    ];

    private static readonly int[] s_symbols =
        [.. Enumerable.Range(0, End + 1).OrderBy(s => s_lengths[s]).ThenBy(s => s)];

    // For each length of a code: the first code, the number of codes, and the position of the first code's symbol in
    // s_symbols.
    private static readonly (uint First, int Count, int At)[] s_byLength = ByLength();

    // A table for fast decoding. For each value of the next ten bits, it has the symbol and the length of its code.
    // Most texts consist only of symbols with such short codes.
    private static readonly (byte Symbol, byte Length)[] s_fast = Fast();

    /// <summary>
    /// Decodes a text into the buffer <paramref name="text"/>, which must have at least 8/5 of the bytes' length.
    /// </summary>
    /// <returns>The length of the text; below 0 if a code is invalid.</returns>
    public static int Decode(ReadOnlySpan<byte> bytes, Span<byte> text)
    {
        var (bits, count, length, at) = (0ul, 0, 0, 0);
        while (true)
        {
            for (; count <= 56 && at < bytes.Length; count += 8)
                bits |= (ulong)bytes[at++] << (56 - count);
            var (symbol, size) = s_fast[bits >> (64 - FastBits)];
            if (size == 0 || size > count)
            {
                if (IsPadding(bits, count))
                    return length;
                var slow = Slow(bits, count);
                if (slow.Length == 0 || slow.Symbol == End)
                    return -1;
                (symbol, size) = ((byte)slow.Symbol, (byte)slow.Length);
            }
            text[length++] = symbol;
            bits <<= size;
            count -= size;
        }
    }

    // Returns true if only padding is left: the unused bits of the last byte are ones.
    private static bool IsPadding(ulong bits, int count) =>
        count < 8 && bits == (count == 0 ? 0 : ulong.MaxValue << (64 - count));

    private static (int Symbol, int Length) Slow(ulong bits, int count)
    {
        for (var length = 5; length <= Math.Min(LengthMax, count); length++)
            if ((uint)(bits >> (64 - length)) - s_byLength[length].First is var offset
                && offset < s_byLength[length].Count)
                return (s_symbols[s_byLength[length].At + (int)offset], length);
        return default;
    }

    private static (uint, int, int)[] ByLength()
    {
        var all = new (uint, int, int)[LengthMax + 1];
        var (code, at) = (0u, 0);
        for (var length = 1; length <= LengthMax; length++)
        {
            var count = s_lengths.Count(l => l == length);
            all[length] = (code, count, at);
            (code, at) = ((code + (uint)count) << 1, at + count);
        }
        return all;
    }

    private static (byte, byte)[] Fast()
    {
        var all = new (byte, byte)[1 << FastBits];
        for (var next = 0; next < all.Length; next++)
            if (Slow((ulong)next << (64 - FastBits), FastBits) is { Length: > 0 } found)
                all[next] = ((byte)found.Symbol, (byte)found.Length);
        return all;
    }
}

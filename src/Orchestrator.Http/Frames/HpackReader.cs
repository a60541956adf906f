namespace Orchestrator.Http.Frames;

/// <summary>
/// Decompresses the headers of HTTP/2 messages (HPACK, RFC 7541). Blocks must be read in the order of their arrival,
/// because a block can refer to headers in earlier ones.
/// </summary>
internal sealed class HpackReader
{
    private readonly HpackTable _table = new();
    private byte[] _name = new byte[64], _value = new byte[256];

    /// <summary>Reads one block of compressed headers.</summary>
    /// <returns>False if the block is invalid. The later blocks of the connection cannot be read then, because they
    /// refer to headers of earlier blocks.</returns>
    public bool TryRead(ReadOnlySpan<byte> block, Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> add)
    {
        while (block is [>= 0x20 and < 0x40, ..])
            if (!TryNumber(ref block, 5, out var size) || !_table.TryLimit(size))
                return false;
        while (!block.IsEmpty)
            if (!TryReadNext(ref block, add))
                return false;
        return true;
    }

    private bool TryReadNext(scoped ref ReadOnlySpan<byte> block, Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> add)
    {
        var first = block[0];
        if (first >= 0x80)
        {
            if (!TryNumber(ref block, 7, out var number) || _table.Find(number) is not { } known)
                return false;
            add(known.Name, known.Value);
            return true;
        }
        // The size of the table may change only at the beginning of a block.
        if (first is >= 0x20 and < 0x40)
            return false;
        var isKept = first >= 0x40;
        if (!TryNumber(ref block, isKept ? 6 : 4, out var index))
            return false;
        ReadOnlySpan<byte> name = _table.Find(index)?.Name;
        if ((index == 0 && !TryText(ref block, ref _name, out name)) || name.IsEmpty
            || !TryText(ref block, ref _value, out var value))
            return false;
        add(name, value);
        if (isKept)
            _table.Add(new HpackEntry(name.ToArray(), value.ToArray()));
        return true;
    }

    private static bool TryNumber(scoped ref ReadOnlySpan<byte> block, int bits, out int number)
    {
        number = 0;
        if (block.IsEmpty)
            return false;
        var most = (1 << bits) - 1;
        number = block[0] & most;
        block = block[1..];
        for (var shift = 0; number >= most; shift += 7)
        {
            if (block.IsEmpty || shift > 21)
                return false;
            var next = block[0];
            block = block[1..];
            number += (next & 0x7f) << shift;
            if (next < 0x80)
                break;
        }
        return true;
    }

    private static bool TryText(scoped ref ReadOnlySpan<byte> block, scoped ref byte[] buffer,
        out ReadOnlySpan<byte> text)
    {
        text = default;
        var isCompressed = !block.IsEmpty && block[0] >= 0x80;
        if (!TryNumber(ref block, 7, out var length) || length > block.Length)
            return false;
        var bytes = block[..length];
        block = block[length..];
        if (!isCompressed)
        {
            text = bytes;
            return true;
        }
        if (buffer.Length < (length * 2) + 8)
            buffer = new byte[(length * 2) + 8];
        var decoded = Huffman.Decode(bytes, buffer);
        text = decoded < 0 ? default : buffer.AsSpan(0, decoded);
        return decoded >= 0;
    }
}

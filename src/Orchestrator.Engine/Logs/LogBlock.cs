using System.Buffers;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using ZstdSharp;

namespace Orchestrator.Engine.Logs;

/// <summary>A buffer with whole records of a log. It is searched as a whole, so lines without a match cost little.
/// </summary>
public sealed class LogBlock : IDisposable
{
    private const int Size = 1 << 20;
    private const byte End = (byte)'\n';

    private readonly byte[] _records = ArrayPool<byte>.Shared.Rent(Size),
    _spare = ArrayPool<byte>.Shared.Rent(2 * Size);
    private Decompressor? _zstd;
    private Range _range;

    /// <summary>The time of the first record, or 0 if it is damaged.</summary>
    public long FirstNs => TimeOf(Bytes[..Math.Max(0, Bytes.IndexOf(End))]);

    public long LastNs => Bytes is [.. var rest, _] ? TimeOf(rest[(rest.LastIndexOf(End) + 1)..]) : 0;

    /// <summary>The records, each with its line end.</summary>
    public ReadOnlySpan<byte> Bytes => _records.AsSpan(_range);

    /// <summary>Fills the block with each part of a log file, from its end to its beginning.</summary>
    /// <returns>The offset of each part.</returns>
    public IEnumerable<long> ReadBackwards(SafeFileHandle file)
    {
        for (var end = RandomAccess.GetLength(file); end > 0;)
        {
            var offset = Math.Max(0, end - Size);
            var read = _records.AsSpan(0, RandomAccess.Read(file, _records.AsSpan(0, (int)(end - offset)), offset));
            var cut = offset == 0 ? 0 : read.IndexOf(End) + 1;
            _range = cut..Math.Max(cut, read.LastIndexOf(End) + 1);
            yield return end = offset + (cut < read.Length ? cut : 0);
        }
    }

    /// <exception cref="InvalidDataException">The segment is damaged.</exception>
    public void ReadCompressed(SafeFileHandle segment)
    {
        try
        {
            _range = ..(_zstd ??= new())
                .Unwrap(_spare.AsSpan(0, RandomAccess.Read(segment, _spare, 0)), _records.AsSpan());
        }
        catch (ZstdException e)
        {
            throw new InvalidDataException($"a segment is damaged: {e.Message}", e);
        }
    }

    public ReadOnlySpan<byte> Compress()
    {
        using var zstd = new Compressor(1);
        return _spare.AsSpan(0, zstd.Wrap(Bytes, _spare.AsSpan()));
    }

    /// <summary>Returns the records that contain a text, newest first. Each is valid until the block is filled again.
    /// </summary>
    /// <param name="text">A result of <see cref="Fold(string)"/>.</param>
    public IEnumerable<LogEntry> Find(byte[] text)
    {
        Fold(Bytes, _spare);
        for (var end = Bytes.LastIndexOf(End); end > 0 && _spare.AsSpan(0, end).LastIndexOf(text) is >= 0 and var at;)
        {
            var (first, last) = (Bytes[..at].LastIndexOf(End) + 1, at + Bytes[at..].IndexOf(End));
            if (Parse(first, last, text) is { } entry)
                yield return entry;
            end = first - 1;
        }
    }

    public static byte[] Fold(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        Fold(bytes, bytes);
        return bytes;
    }

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_records);
        ArrayPool<byte>.Shared.Return(_spare);
        _zstd?.Dispose();
    }

    // The text may also have matched the time or the stream of the record.
    private LogEntry? Parse(int first, int last, byte[] text) => CriLine.TryParse(Bytes[first..last], out var line)
        && (last - line.Text.Length)..last is var own && _spare.AsSpan(own).IndexOf(text) >= 0
            ? new(line.TimeNs, line.Stderr, _records.AsMemory(_range)[own]) : null;

    private static long TimeOf(ReadOnlySpan<byte> record) => CriLine.TryParse(record, out var line) ? line.TimeNs : 0;

    // Ascii.ToLower stops at each byte that is not ASCII.
    private static void Fold(ReadOnlySpan<byte> from, Span<byte> to)
    {
        var (a, letters, shift) = (new Vector<byte>((byte)'A'), new Vector<byte>(26), new Vector<byte>(32));
        var source = MemoryMarshal.Cast<byte, Vector<byte>>(from);
        var target = MemoryMarshal.Cast<byte, Vector<byte>>(to);
        for (var i = 0; i < source.Length; i++)
            target[i] = source[i] | (Vector.LessThan(source[i] - a, letters) & shift);
        for (var i = source.Length * Vector<byte>.Count; i < from.Length; i++)
            to[i] = (byte)(char.IsAsciiLetterUpper((char)from[i]) ? from[i] | 32 : from[i]);
    }
}

using System.Buffers;
using System.Buffers.Text;

namespace Orchestrator.Http.Messages;

/// <summary>Collects bytes in a buffer from a pool.</summary>
internal sealed class ByteWriter
{
    private byte[] _buffer = [];

    public int Length { get; private set; }

    public ReadOnlyMemory<byte> Written => _buffer.AsMemory(0, Length);

    /// <summary>
    /// The buffer, which begins with the written bytes. The next write may replace it by a larger one.
    /// </summary>
    public byte[] Buffer => _buffer;

    public void Write(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Room(bytes.Length));
        Length += bytes.Length;
    }

    public void Write(long number)
    {
        Utf8Formatter.TryFormat(number, Room(20), out var written);
        Length += written;
    }

    /// <param name="text">The text, whose characters are below 256. Each becomes one byte.</param>
    public void WriteLatin1(ReadOnlySpan<char> text) =>
        Length += System.Text.Encoding.Latin1.GetBytes(text, Room(text.Length));

    public void WriteHeader(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        Write(name);
        Write(": "u8);
        Write(value);
        Write("\r\n"u8);
    }

    /// <summary>Writes a part of a chunked body. An empty part is left out, because it would end the body.</summary>
    public void WriteChunk(ReadOnlySpan<byte> data)
    {
        if (data.IsEmpty)
            return;
        Utf8Formatter.TryFormat(data.Length, Room(8), out var written, 'x');
        Length += written;
        Write("\r\n"u8);
        Write(data);
        Write("\r\n"u8);
    }

    /// <summary>Reserves bytes that the caller must fill.</summary>
    public Span<byte> Reserve(int size)
    {
        var room = Room(size)[..size];
        Length += size;
        return room;
    }

    /// <summary>Removes the first bytes.</summary>
    public void RemoveFirst(int count)
    {
        _buffer.AsSpan(count, Length - count).CopyTo(_buffer);
        Length -= count;
    }

    /// <summary>Removes everything that was written.</summary>
    public void Clear() => Length = 0;

    /// <summary>Returns the buffer to the pool. The next write takes a new one.</summary>
    public void Release()
    {
        Return(_buffer);
        (_buffer, Length) = ([], 0);
    }

    private Span<byte> Room(int size)
    {
        if (_buffer.Length - Length < size)
            Grow(size);
        return _buffer.AsSpan(Length);
    }

    private void Grow(int size)
    {
        var next = Rent(Math.Max(_buffer.Length * 2, Length + size));
        _buffer.AsSpan(0, Length).CopyTo(next);
        Return(_buffer);
        _buffer = next;
    }

    private static byte[] Rent(int size) =>
        size <= SmallBuffers.Size ? SmallBuffers.Rent() : ArrayPool<byte>.Shared.Rent(size);

    private static void Return(byte[] buffer)
    {
        if (buffer.Length == SmallBuffers.Size)
            SmallBuffers.Return(buffer);
        else if (buffer.Length > 0)
            ArrayPool<byte>.Shared.Return(buffer);
    }
}

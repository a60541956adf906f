using System.Buffers;
using System.Buffers.Binary;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>The connection of a session, for an HTTP/2 client. It passes on whole frames, and gives repeated headers
/// their real names.</summary>
internal sealed class SessionStream(Stream input, Stream output) : AsyncStream
{
    private const int PrefaceBytes = 24, HeadBytes = 9, HeadersFrame = 1;

    private readonly ArrayBufferWriter<byte> _unsent = new ArrayBufferWriter<byte>();
    private int _checked = PrefaceBytes;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        input.ReadAsync(buffer, cancellationToken);

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _unsent.Write(buffer.Span);
        var bytes = _unsent.WrittenSpan.ToArray();
        while (bytes.Length - _checked >= HeadBytes && FrameBytesAt(bytes, _checked) is var length
            && length <= bytes.Length - _checked)
        {
            if (bytes[_checked + 3] == HeadersFrame)
                RepeatedHeaders.Restore(bytes.AsSpan(_checked, length));
            _checked += length;
        }
        var whole = Math.Min(_checked, bytes.Length);
        _checked -= whole;
        _unsent.ResetWrittenCount();
        _unsent.Write(bytes.AsSpan(whole));
        await output.WriteAsync(bytes.AsMemory(0, whole), cancellationToken);
    }

    private static int FrameBytesAt(byte[] bytes, int start) =>
        HeadBytes + (int)(BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(start)) >> 8);
}

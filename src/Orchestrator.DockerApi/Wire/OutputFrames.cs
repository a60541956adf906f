using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Orchestrator.DockerApi.Wire;

/// <summary>Writes a container's output. Without a terminal, each piece has a header with its stream and
/// length.</summary>
internal sealed class OutputFrames(Stream stream, bool hasTerminal, CancellationToken left) : IDisposable
{
    private const int HeaderBytes = 8;
    private readonly SemaphoreSlim _writing = new(1, 1);

    public Task WriteAsync(bool isError, ReadOnlyMemory<byte> bytes) =>
        SendAsync(hasTerminal ? bytes : Frame(isError, bytes.Span));

    public Task WriteLineAsync(bool isError, string prefix, ReadOnlyMemory<byte> text) =>
        WriteLinesAsync([(isError, prefix, text)]);

    /// <summary>Gives each line its own header, as Docker does, but writes them all at once.</summary>
    public Task WriteLinesAsync(IEnumerable<(bool IsError, string Prefix, ReadOnlyMemory<byte> Text)> lines)
    {
        var all = new ArrayBufferWriter<byte>();
        foreach (var (isError, prefix, text) in lines)
        {
            byte[] line = [.. Encoding.UTF8.GetBytes(prefix), .. text.Span, (byte)'\n'];
            all.Write(hasTerminal ? line : Frame(isError, line));
        }
        return SendAsync(all.WrittenMemory);
    }

    public void Dispose() => _writing.Dispose();

    private async Task SendAsync(ReadOnlyMemory<byte> bytes)
    {
        await _writing.WaitAsync(left);
        try
        {
            await stream.WriteAsync(bytes, left);
        }
        finally
        {
            _writing.Release();
        }
    }

    private static byte[] Frame(bool isError, ReadOnlySpan<byte> bytes)
    {
        var frame = new byte[HeaderBytes + bytes.Length];
        frame[0] = (byte)(isError ? 2 : 1);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(4), bytes.Length);
        bytes.CopyTo(frame.AsSpan(HeaderBytes));
        return frame;
    }
}

using System.Buffers.Binary;
using System.Text;

namespace Orchestrator.DockerApi.Wire;

/// <summary>Writes a container's output. Without a terminal, each piece has a header with its stream and
/// length.</summary>
internal sealed class OutputFrames(Stream stream, bool hasTerminal, CancellationToken left) : IDisposable
{
    private const int HeaderBytes = 8;
    private readonly SemaphoreSlim _writing = new(1, 1);

    public async Task WriteAsync(bool isError, ReadOnlyMemory<byte> bytes)
    {
        await _writing.WaitAsync(left);
        try
        {
            await stream.WriteAsync(hasTerminal ? bytes : Frame(isError, bytes.Span), left);
        }
        finally
        {
            _writing.Release();
        }
    }

    public Task WriteLineAsync(bool isError, string prefix, ReadOnlySpan<byte> text) =>
        WriteAsync(isError, (byte[])[.. Encoding.UTF8.GetBytes(prefix), .. text, (byte)'\n']);

    public void Dispose() => _writing.Dispose();

    private static byte[] Frame(bool isError, ReadOnlySpan<byte> bytes)
    {
        var frame = new byte[HeaderBytes + bytes.Length];
        frame[0] = (byte)(isError ? 2 : 1);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(4), bytes.Length);
        bytes.CopyTo(frame.AsSpan(HeaderBytes));
        return frame;
    }
}

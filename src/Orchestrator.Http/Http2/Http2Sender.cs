using System.Buffers;
using System.Globalization;
using System.Text;
using Orchestrator.Http.Frames;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Http2;

/// <summary>
/// Sends the body of an HTTP/2 request to a replica, which uses HTTP/1.1. If <paramref name="inChunks"/> is true, the
/// body's length is unknown, and it is sent in chunks.
/// </summary>
internal sealed class Http2Sender(Http2Body body, bool inChunks)
{
    // The space before a chunk in the buffer, for its size in four digits and a line break.
    private const int BufferSize = 32 << 10, Before = 6;

    private static ReadOnlySpan<byte> End => "\r\n0\r\n\r\n"u8;

    /// <returns>True if the replica has got the whole body.</returns>
    public async Task<bool> SendAsync(BackendConnection to)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        try
        {
            for (var isLast = false; !isLast;)
            {
                var count = await body.ReadAsync(buffer.AsMemory(Before, BufferSize - Before - End.Length));
                isLast = body.IsDone;
                if (!await to.TryWriteAsync(inChunks ? Wrap(buffer, count, isLast) : buffer.AsMemory(Before, count)))
                    return false;
            }
            return true;
        }
        catch (IOException)
        {
            to.Close();
            return false;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static Memory<byte> Wrap(byte[] buffer, int count, bool isLast)
    {
        if (count == 0)
            return End[2..].ToArray();
        Encoding.ASCII.GetBytes(count.ToString("x4", CultureInfo.InvariantCulture) + "\r\n", buffer);
        End.CopyTo(buffer.AsSpan(Before + count));
        return buffer.AsMemory(0, Before + count + (isLast ? End.Length : 2));
    }
}

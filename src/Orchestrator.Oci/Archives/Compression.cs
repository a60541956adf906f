using System.IO.Compression;
using ZstdSharp;
using ZstdSharp.Unsafe;

namespace Orchestrator.Oci.Archives;

public static class Compression
{
    // The window is kept in memory. Docker has the same limit.
    private const int WindowLogMost = 29;

    /// <summary>Decompresses gzip and zstd, and returns other data unchanged. The first bytes of the stream show its
    /// format. The result owns the stream.</summary>
    /// <exception cref="InvalidDataException">Reading throws this if the compressed data is corrupt.</exception>
    public static Stream Decompress(Stream stream)
    {
        var head = new byte[4];
        var length = stream.ReadAtLeast(head, 4, throwOnEndOfStream: false);
        var whole = stream.CanSeek ? Rewind(stream, length) : new PrefixedStream(head.AsMemory(0, length), stream);
        return Detect(head) switch
        {
            LayerCompression.Gzip => new GZipStream(whole, CompressionMode.Decompress),
            LayerCompression.Zstd => new ZstdStream(OpenZstd(whole)),
            _ => whole,
        };
    }

    /// <summary>Finds out the compression of some data from its first four bytes.</summary>
    public static LayerCompression Detect(ReadOnlySpan<byte> head) => head switch
    {
        [0x1f, 0x8b, ..] => LayerCompression.Gzip,
        [0x28, 0xb5, 0x2f, 0xfd, ..] => LayerCompression.Zstd,
        _ => LayerCompression.None,
    };

    public static Stream Compress(Stream to, LayerCompression compression) => compression switch
    {
        LayerCompression.Gzip => new RestartingGzipStream(to),
        LayerCompression.Zstd => new CompressionStream(to, level: 3, leaveOpen: true),
        _ => new HashingStream(to),
    };

    private static DecompressionStream OpenZstd(Stream compressed)
    {
        var stream = new DecompressionStream(compressed, leaveOpen: false);
        stream.SetParameter(ZSTD_dParameter.ZSTD_d_windowLogMax, WindowLogMost);
        return stream;
    }

    private static Stream Rewind(Stream stream, int length)
    {
        stream.Seek(-length, SeekOrigin.Current);
        return stream;
    }

    /// <summary>Throws the same exception for corrupt zstd data as for corrupt gzip data.</summary>
    private sealed class ZstdStream(DecompressionStream inner) : ReadOnlyStream
    {
        public override int Read(Span<byte> buffer)
        {
            try
            {
                return inner.Read(buffer);
            }
            catch (ZstdException e) when (e.Code == ZSTD_ErrorCode.ZSTD_error_frameParameter_windowTooLarge)
            {
                throw new InvalidDataException(
                    $"the zstd data needs a window of more than {1 << (WindowLogMost - 20)} MiB; "
                    + $"compress it with at most --long={WindowLogMost}", e);
            }
            catch (Exception e) when (e is ZstdException or EndOfStreamException)
            {
                throw new InvalidDataException($"corrupt zstd data: {e.Message}", e);
            }
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                inner.Dispose();
            base.Dispose(disposing);
        }
    }

    private sealed class PrefixedStream(ReadOnlyMemory<byte> prefix, Stream rest) : ReadOnlyStream
    {
        private ReadOnlyMemory<byte> _prefix = prefix;

        public override int Read(Span<byte> buffer)
        {
            if (_prefix.Length == 0)
                return rest.Read(buffer);
            var count = Math.Min(_prefix.Length, buffer.Length);
            _prefix.Span[..count].CopyTo(buffer);
            _prefix = _prefix[count..];
            return count;
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                rest.Dispose();
            base.Dispose(disposing);
        }
    }
}

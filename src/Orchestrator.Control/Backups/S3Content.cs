using System.Net;
using System.Security.Cryptography;

namespace Orchestrator.Control.Backups;

/// <summary>The body of a request to S3. It reports its progress, because a slow line is not a silent server.</summary>
internal sealed class S3Content : HttpContent
{
    private const int SliceBytes = 64 << 10;

    private readonly ReadOnlyMemory<byte> _content;
    private readonly Action _onProgress;

    public S3Content(ReadOnlyMemory<byte> content, Action onProgress)
    {
        (_content, _onProgress) = (content, onProgress);
#pragma warning disable CA5351 // Buckets with Object Lock demand this checksum. The signature relies on SHA-256.
        Headers.ContentMD5 = MD5.HashData(content.Span);
#pragma warning restore CA5351
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(
        Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        for (var at = 0; at < _content.Length; at += SliceBytes)
        {
            await stream.WriteAsync(_content.Slice(at, Math.Min(SliceBytes, _content.Length - at)), cancellationToken);
            _onProgress();
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = _content.Length;
        return true;
    }
}

using System.Buffers;
using System.Net;
using System.Net.Http.Headers;
using Amazon.S3.Model;
using Orchestrator.Oci;

namespace Orchestrator.Control.S3;

/// <summary>Reads a file from S3. After a broken or silent connection, it continues at the same byte.</summary>
internal sealed class S3Download : ReadOnlyStream
{
    private readonly S3Bucket _bucket;
    private readonly string _key;
    private readonly CancellationToken _cancellation;
    private Stream? _body;
    private string? _tag;
    private long _received;
    private long? _last;

    private S3Download(S3Bucket bucket, string key, CancellationToken cancellation) =>
        (_bucket, _key, _cancellation) = (bucket, key, cancellation);

    /// <param name="bucket">The bucket of the file.</param>
    /// <param name="key">The key of the file.</param>
    /// <param name="cancellation">Also ends all later reads.</param>
    public static async Task<S3Download> OpenAsync(S3Bucket bucket, string key, CancellationToken cancellation)
    {
        var download = new S3Download(bucket, key, cancellation);
        download._body = await bucket.RepeatAsync(download.RequestRestAsync, isUpload: false, cancellation);
        return download;
    }

    /// <summary>Fills the buffer with the bytes from an offset on.</summary>
    public static async Task ReadPartAsync(
        S3Bucket bucket, string key, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        await using var download = new S3Download(bucket, key, cancellation)
        {
            _received = offset, _last = offset + buffer.Length - 1,
        };
        await download.ReadExactlyAsync(buffer, cancellation);
    }

    public override int Read(Span<byte> buffer)
    {
        var copy = ArrayPool<byte>.Shared.Rent(buffer.Length);
        var read = ReadAsync(copy.AsMemory(0, buffer.Length)).AsTask().GetAwaiter().GetResult();
        copy.AsSpan(0, read).CopyTo(buffer);
        ArrayPool<byte>.Shared.Return(copy);
        return read;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var read = await _bucket.RepeatAsync(() => ReadOnceAsync(buffer), isUpload: false, _cancellation);
        _received += read;
        return read;
    }

    /// <summary>Closes the connection. The next read opens another one.</summary>
    public void Disconnect()
    {
        _body?.Dispose();
        _body = null;
    }

    protected override void Dispose(bool disposing)
    {
        Disconnect();
        base.Dispose(disposing);
    }

    private async Task<int> ReadOnceAsync(Memory<byte> buffer)
    {
        try
        {
            return await _bucket.Silence.ReadAsync(_body ??= await RequestRestAsync(), buffer, _cancellation);
        }
        catch (S3TransientException)
        {
            Disconnect();
            throw;
        }
    }

    private async Task<Stream> RequestRestAsync()
    {
        var request = new GetObjectRequest
        {
            BucketName = _bucket.Name, Key = _key, EtagToMatch = _tag,
            ByteRange = new ByteRange(FormattableString.Invariant($"bytes={_received}-{_last}")),
        };
        try
        {
            return Accept(await _bucket.SendOnceAsync(s3 => s3.GetObjectAsync(request, _cancellation)));
        }
        // An empty file has no range.
        catch (S3RefusedException e) when (e.Status == HttpStatusCode.RequestedRangeNotSatisfiable && _received == 0)
        {
            return Null;
        }
    }

    private Stream Accept(GetObjectResponse answer)
    {
        var first = ContentRangeHeaderValue.TryParse(answer.ContentRange, out var range) ? range.From : 0;
        if (first != _received)
        {
            answer.Dispose();
            throw new IOException($"the connection broke, and the S3 server cannot continue at byte {_received}");
        }
        _tag ??= answer.ETag;
        return answer.ResponseStream;
    }
}

using System.Buffers;
using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Amazon.S3.Model;
using Orchestrator.Execution;

namespace Orchestrator.Control.S3;

/// <summary>
/// Uploads a file of unknown size to S3. A small file takes one request. A larger one is sent in parts, so that only
/// one part is in memory.
/// </summary>
internal sealed class S3Upload(S3Bucket bucket, string key, Func<long> expectedBytes)
{
    private const int MaxParts = 10_000, MinPartBytes = 16 << 20, MaxPartBytes = 160 << 20;

    private const string ContentType = "application/octet-stream";

    // A volume can grow after it was measured.
    private const int Growth = 4;

    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(30);

    private readonly ArrayBufferWriter<byte> _part = new();
    private readonly List<PartETag> _tags = [];
    private string? _upload;
    private int? _partBytes;

    /// <summary>
    /// Returns one size for all parts, because Cloudflare R2 refuses parts of different sizes. Large files need large
    /// parts, because S3 limits their number.
    /// </summary>
    public static int PartBytesFor(long expectedBytes) =>
        (int)Math.Clamp(expectedBytes / MaxParts * Growth, MinPartBytes, MaxPartBytes);

    /// <returns>The size of the file.</returns>
    public async Task<long> RunAsync(IAsyncEnumerable<ReadOnlyMemory<byte>> content, CancellationToken cancellation)
    {
        try
        {
            var size = 0L;
            await foreach (var piece in content.WithCancellation(cancellation))
            {
                await AddAsync(piece, cancellation);
                size += piece.Length;
            }
            await (_upload is null ? SendWholeAsync(cancellation) : CompleteAsync(size, cancellation));
            return size;
        }
        catch when (_upload is not null)
        {
            await TryAbortAsync();
            throw;
        }
    }

    private async Task AddAsync(ReadOnlyMemory<byte> piece, CancellationToken cancellation)
    {
        while (!piece.IsEmpty)
        {
            var partBytes = _partBytes ??= PartBytesFor(expectedBytes());
            if (_part.WrittenCount == partBytes)
                await SendPartAsync(cancellation);
            var count = Math.Min(piece.Length, partBytes - _part.WrittenCount);
            _part.Write(piece.Span[..count]);
            piece = piece[count..];
        }
    }

    private async Task SendPartAsync(CancellationToken cancellation)
    {
        if (_tags.Count == MaxParts)
            throw new IOException($"the backup needs more than {MaxParts} parts, which is the limit of S3");
        _upload ??= await BeginAsync(cancellation);
        var (number, checksum) = (_tags.Count + 1, ChecksumOfPart());
        var answer = await bucket.SendAsync(s3 => s3.UploadPartAsync(new UploadPartRequest
        {
            BucketName = bucket.Name, Key = key, UploadId = _upload, PartNumber = number, InputStream = OpenPart(),
            MD5Digest = checksum, UseChunkEncoding = false, DisableDefaultChecksumValidation = true,
        }, cancellation), isUpload: true, cancellation);
        _tags.Add(new PartETag(number, answer.ETag is { Length: > 0 } tag ? tag
            : throw new InvalidDataException("the S3 server has sent no ETag for a part of the backup")));
        _part.ResetWrittenCount();
    }

    private async Task SendWholeAsync(CancellationToken cancellation)
    {
        var checksum = ChecksumOfPart();
        await bucket.SendAsync(s3 => s3.PutObjectAsync(new PutObjectRequest
        {
            BucketName = bucket.Name, Key = key, ContentType = ContentType, InputStream = OpenPart(),
            MD5Digest = checksum, UseChunkEncoding = false, DisableDefaultChecksumValidation = true,
        }, cancellation), isUpload: _part.WrittenCount > 0, cancellation);
    }

    private async Task<string> BeginAsync(CancellationToken cancellation)
    {
        var request = new InitiateMultipartUploadRequest
        {
            BucketName = bucket.Name, Key = key, ContentType = ContentType,
        };
        var begun = await bucket.SendAsync(
            s3 => s3.InitiateMultipartUploadAsync(request, cancellation), isUpload: false, cancellation);
        return begun.UploadId is { Length: > 0 } id ? id
            : throw new InvalidDataException("the S3 server has sent no id for the upload");
    }

    private async Task CompleteAsync(long size, CancellationToken cancellation)
    {
        await SendPartAsync(cancellation);
        var request = new CompleteMultipartUploadRequest
        {
            BucketName = bucket.Name, Key = key, UploadId = _upload, PartETags = _tags,
        };
        try
        {
            var answer = await bucket.SendAsync(
                s3 => s3.CompleteMultipartUploadAsync(request, cancellation), isUpload: true, cancellation);
            // S3 sends the status before it joins the parts, and the SDK takes an answer that ends there for a success.
            if (answer.ETag is null && !await IsStoredAsync(size, cancellation))
                throw new IOException("the S3 server has not confirmed the end of the upload");
        }
        // If the answer to an earlier attempt was lost, some servers have already forgotten the completed upload.
        catch (S3RefusedException e) when (e.Code == "NoSuchUpload")
        {
            if (!await IsStoredAsync(size, cancellation))
                throw;
        }
    }

    private async Task<bool> IsStoredAsync(long size, CancellationToken cancellation)
    {
        try
        {
            var file = await bucket.SendAsync(
                s3 => s3.GetObjectMetadataAsync(bucket.Name, key, cancellation), isUpload: false, cancellation);
            return file.ContentLength == size;
        }
        catch (S3RefusedException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return false;
        }
    }

    private MemoryStream OpenPart()
    {
        MemoryMarshal.TryGetArray(_part.WrittenMemory, out var bytes);
        return new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false);
    }

#pragma warning disable CA5351 // Buckets with Object Lock demand this checksum. The signature relies on SHA-256.
    private string ChecksumOfPart() => Convert.ToBase64String(MD5.HashData(_part.WrittenSpan));
#pragma warning restore CA5351

    // The parts of an unfinished upload are invisible, but they use space in the bucket.
    private async Task TryAbortAsync()
    {
        using var limit = new TimeLimit(AbortTimeout);
        var stop = limit.Token;
        try
        {
            await bucket.SendAsync(
                s3 => s3.AbortMultipartUploadAsync(bucket.Name, key, _upload, stop), isUpload: false, stop);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or InvalidDataException)
        {
            // The caller reports the first failure, because it is the cause.
        }
    }
}

using System.Buffers;
using System.Text;
using System.Xml.Linq;
using Orchestrator.Execution;

namespace Orchestrator.Control.Backups;

/// <summary>
/// Uploads a file of unknown size to S3. A small file takes one request. A larger one is sent in parts, so that only
/// one part is in memory.
/// </summary>
internal sealed class S3Upload(S3Bucket bucket, string url, Func<long> expectedBytes)
{
    private const int PartsMost = 10_000, PartBytesLeast = 16 << 20, PartBytesMost = 160 << 20;

    // A volume can grow after it was measured.
    private const int Growth = 4;

    private static readonly TimeSpan s_abortPatience = TimeSpan.FromSeconds(30);

    private readonly ArrayBufferWriter<byte> _part = new();
    private readonly List<string> _tags = [];
    private string? _upload;
    private int? _partBytes;

    /// <summary>
    /// Returns one size for all parts, because Cloudflare R2 refuses parts of different sizes. Large files need large
    /// parts, because S3 limits their number.
    /// </summary>
    public static int PartBytesFor(long expectedBytes) =>
        (int)Math.Clamp(expectedBytes / PartsMost * Growth, PartBytesLeast, PartBytesMost);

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
            await CompleteAsync(cancellation);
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
        if (_tags.Count == PartsMost)
            throw new IOException($"the backup needs more than {PartsMost} parts, which is the limit of S3");
        _upload ??= await BeginAsync(cancellation);
        using var answer = await bucket.SendAsync(
            HttpMethod.Put, $"{url}?partNumber={_tags.Count + 1}&{_upload}", _part.WrittenMemory, cancellation);
        _tags.Add(answer.Headers.NonValidated.TryGetValues("ETag", out var tag) ? tag.ToString()
            : throw new InvalidDataException("the S3 server has sent no ETag for a part of the backup"));
        _part.ResetWrittenCount();
    }

    private async Task<string> BeginAsync(CancellationToken cancellation)
    {
        var begun = await bucket.AskAsync(HttpMethod.Post, $"{url}?uploads=", default, cancellation);
        return S3Connection.Values(begun, "UploadId").FirstOrDefault() is { Length: > 0 } id
            ? $"uploadId={Uri.EscapeDataString(id)}"
            : throw new InvalidDataException("the S3 server has sent no id for the upload");
    }

    private async Task CompleteAsync(CancellationToken cancellation)
    {
        if (_upload is null)
        {
            using var answer = await bucket.SendAsync(HttpMethod.Put, url, _part.WrittenMemory, cancellation);
            return;
        }
        await SendPartAsync(cancellation);
        var parts = new XElement("CompleteMultipartUpload", _tags.Select(
            (tag, index) => new XElement("Part", new XElement("PartNumber", index + 1), new XElement("ETag", tag))));
        await bucket.AskAsync(
            HttpMethod.Post, $"{url}?{_upload}", Encoding.UTF8.GetBytes(parts.ToString()), cancellation);
    }

    // The parts of an unfinished upload are invisible, but they use space in the bucket.
    private async Task TryAbortAsync()
    {
        using var limit = new TimeLimit(s_abortPatience);
        try
        {
            using var answer = await bucket.SendAsync(HttpMethod.Delete, $"{url}?{_upload}", default, limit.Token);
        }
        catch (Exception e) when (e is OperationCanceledException || BackupPlaces.IsFailure(e))
        {
            // The caller reports the first failure, because it is the cause.
        }
    }
}

using Orchestrator.Control.S3;
using Orchestrator.Outside;

namespace Orchestrator.Control.Backups;

/// <summary>Stores backups in a bucket of Amazon S3 or of a compatible server.</summary>
internal sealed class S3Place : IBackupPlace
{
    public const string Scheme = "s3://";

    private const int MaxNames = 100_000, MaxSizes = 2_000_000;

    private readonly S3Bucket _bucket;
    private readonly string _prefix;

    /// <param name="url">The bucket, and a prefix for the names of files: "s3://BUCKET/PREFIX".</param>
    /// <param name="server">The server, and the key that it accepts.</param>
    /// <param name="timing">The times for repeated requests, or null for the usual ones.</param>
    /// <param name="proxy">The proxy, or null for that of this process.</param>
    /// <exception cref="InvalidDataException">The URL has no bucket, or a setting of the server is wrong.</exception>
    public S3Place(string url, S3Server server, S3Timing? timing = null, EnvironmentProxy? proxy = null)
    {
        (var bucket, _prefix) = Split(url);
        _bucket = new S3Bucket(bucket, server, timing ?? S3Timing.Usual, proxy ?? EnvironmentProxy.Current);
    }

    // No temporary name is needed, because an S3 server shows a file only after it has received the whole file.
    public Task<long> PutAsync(
        string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, Func<long> expectedBytes,
        CancellationToken cancellation) =>
        new S3Upload(_bucket, _prefix + name, expectedBytes).RunAsync(content, cancellation);

    public async Task<IReadOnlyList<string>> ListAsync(string start, CancellationToken cancellation) =>
        [.. (await ListFilesAsync(start, MaxNames, cancellation)).Keys];

    public Task<Dictionary<string, long>> ListSizesAsync(string folder, CancellationToken cancellation) =>
        ListFilesAsync($"{folder}/", MaxSizes, cancellation);

    public async Task<Stream> ReadAsync(string name, CancellationToken cancellation) =>
        await S3Download.OpenAsync(_bucket, _prefix + name, cancellation);

    public Task ReadPartAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellation) =>
        S3Download.ReadPartAsync(_bucket, _prefix + name, offset, buffer, cancellation);

    public Task DeleteAsync(string name, CancellationToken cancellation) => _bucket.SendAsync(
        s3 => s3.DeleteObjectAsync(_bucket.Name, _prefix + name, cancellation), isUpload: false, cancellation);

    public void Dispose() => _bucket.Dispose();

    private async Task<Dictionary<string, long>> ListFilesAsync(string start, int limit, CancellationToken cancellation)
    {
        var sizes = await _bucket.ListAsync(_prefix + start, limit, cancellation);
        return sizes.ToDictionary(file => file.Key[_prefix.Length..], file => file.Value);
    }

    private static (string Bucket, string Prefix) Split(string url)
    {
        var parts = url[Scheme.Length..].Split('/', 2);
        if (parts[0].Length == 0)
            throw new InvalidDataException("the name of the bucket is missing; write s3://BUCKET/PREFIX");
        var prefix = parts.ElementAtOrDefault(1)?.Trim('/') ?? "";
        return (parts[0], prefix.Length == 0 ? "" : prefix + "/");
    }
}

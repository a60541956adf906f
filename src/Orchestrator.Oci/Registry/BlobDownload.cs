using System.Buffers;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;

namespace Orchestrator.Oci.Registry;

/// <summary>Downloads a blob into a stream. Each attempt continues where the last one failed. If one connection is too
/// slow for a large blob, several are used.</summary>
internal sealed class BlobDownload(RegistryConnection connection, RegistryPurpose purpose, Descriptor blob, Stream destination, IProgress<long>? progress)
    : IDisposable
{
    /// <summary>If a download has received this many bytes before it fails, it gets the full number of attempts
    /// again.</summary>
    private const int RenewingSize = 1 << 20;

    private const int BufferSize = 1 << 17;

    private readonly IncrementalHash _hash = blob.Digest.NewHash();
    private readonly long _startedAt = Environment.TickCount64;
    private readonly ArrivingBlobStream? _file = destination as ArrivingBlobStream;
    private bool _mayUseRanges = destination is ArrivingBlobStream;
    private long _received;

    /// <summary>Downloads the blob. Content that is in the file already is kept if the digest is right at the
    /// end.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        if (_file is { Position: > 0 and var kept })
        {
            _file.Position = 0;
            AcceptRange(kept);
            await ReceiveAllAsync(cancellation);
            if (Digest.FromHash(_hash.GetCurrentHash()) == blob.Digest)
                return;
            StartOver();
        }
        await ReceiveAllAsync(cancellation);
        var actual = Digest.FromHash(_hash.GetHashAndReset());
        if (actual != blob.Digest)
            throw purpose.Fail(RegistryFailure.DigestMismatch,
                        $"corrupt: the content received has digest {actual}");
    }

    public void Dispose() => _hash.Dispose();

    private async Task ReceiveAllAsync(CancellationToken cancellation)
    {
        while (!await TryReceiveAsync(cancellation))
        {
            // If the download over several connections fails, a single connection continues, and ranges are not tried
            // again.
            _mayUseRanges = false;
            var ranges = new RangedDownload(connection, purpose, blob.Size, _file!, AcceptRange);
            if (await ranges.TryRunAsync(cancellation))
                break;
        }
    }

    /// <returns>False if several connections should continue the download.</returns>
    private async Task<bool> TryReceiveAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var before = _received;
            try
            {
                return await connection.RetryAsync(ContinueAsync, cancellation);
            }
            catch (RegistryException e) when (e.IsTransient && _received - before >= RenewingSize)
            {
                // A bad network can interrupt a large download many times. Continue as long as enough new data arrives.
            }
        }
    }

    private async Task<bool> ContinueAsync(CancellationToken cancellation)
    {
        if (_received > 0 && _received == blob.Size)
            return true;
        using var response = await connection.SendAsync(purpose, Request, cancellation);
        if (response.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable && _received > 0)
        {
            StartOver();
            return await ContinueAsync(cancellation);
        }
        if (!response.IsSuccessStatusCode)
            throw await RegistryRefusal.OfAsync(purpose, response, cancellation);
        if (_received > 0 && (response.StatusCode != HttpStatusCode.PartialContent || response.Content.Headers.ContentRange?.From != _received))
            StartOver();
        var content = response.Content.Headers;
        if (content.ContentType?.MediaType == "text/html" && content.ContentLength != blob.Size - _received)
            throw purpose.Fail(RegistryFailure.BadAnswer, "the registry answered with a web page instead of the blob");
        _mayUseRanges &= response.Headers.AcceptRanges.Contains("bytes");
        return await connection.ReadAsync(purpose, response, ReceiveAsync, cancellation);
    }

    private HttpRequestMessage Request()
    {
        var request = new HttpRequestMessage(HttpMethod.Get, connection.Address(purpose.Image, $"blobs/{blob.Digest}"));
        if (_received > 0)
            request.Headers.Range = new RangeHeaderValue(_received, null);
        return request;
    }

    private void StartOver()
    {
        _hash.GetHashAndReset();
        destination.Seek(-_received, SeekOrigin.Current);
        destination.SetLength(destination.Position);
        _received = 0;
    }

    private async Task<bool> ReceiveAsync(Stream body, Action onData, CancellationToken cancellation)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        try
        {
            for (int read; (read = await body.ReadAsync(buffer, cancellation)) > 0;)
            {
                if (_received + read > blob.Size)
                    throw purpose.Fail(
                        RegistryFailure.DigestMismatch,
                        $"corrupt: more than the {blob.Size} bytes that the manifest states");
                _hash.AppendData(buffer, 0, read);
                await destination.WriteAsync(buffer.AsMemory(0, read), cancellation);
                _received += read;
                progress?.Report(_received);
                onData();
                if (IsWorthRanges())
                    return false;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
        return _received == blob.Size
            ? true
            : throw purpose.Fail(RegistryFailure.Unreachable, $"truncated: {_received} of {blob.Size} bytes arrived");
    }

    private bool IsWorthRanges() =>
        _mayUseRanges && blob.Size - _received >= RangedDownload.SizeMin
        && Environment.TickCount64 - _startedAt >= connection.RangesAfter.TotalMilliseconds;

    /// <summary>Adds the next part of the file to the hash, after other connections have written it.</summary>
    private void AcceptRange(long end)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        while (_received < end)
        {
            var read = _file!.Read(buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - _received)));
            if (read == 0)
                throw new IOException(
                    $"another program has shortened the file of blob {blob.Digest} to {_received} bytes");
            _hash.AppendData(buffer, 0, read);
            _received += read;
            progress?.Report(_received);
        }
        ArrayPool<byte>.Shared.Return(buffer);
    }
}

using System.Buffers;
using System.Net;
using System.Net.Http.Headers;

namespace Orchestrator.Oci.Registry;

/// <summary>Downloads a range of a blob to its place in the file. A broken or stalled connection is replaced, and the
/// new one continues at the same position.</summary>
internal sealed class BlobRange
{
    private const int BufferSize = 1 << 17;

    private readonly RegistryConnection _connection;
    private readonly RegistryPurpose _purpose;
    private readonly ArrivingBlobStream _file;
    private readonly long _end;
    private long _position;

    public BlobRange(
        RegistryConnection connection, RegistryPurpose purpose, ArrivingBlobStream file, long start, long end,
        CancellationToken cancellation)
    {
        (_connection, _purpose, _file, _position, _end) = (connection, purpose, file, start, end);
        Completion = connection.RetryAsync(ContinueAsync, cancellation);
    }

    /// <summary>The result is false if the registry does not send ranges.</summary>
    public Task<bool> Completion { get; }

    private async Task<bool> ContinueAsync(CancellationToken cancellation)
    {
        using var response = await _connection.SendAsync(_purpose, Request, cancellation);
        if (response.StatusCode is HttpStatusCode.OK or HttpStatusCode.RequestedRangeNotSatisfiable)
            return false;
        if (!response.IsSuccessStatusCode)
            throw await RegistryRefusal.OfAsync(_purpose, response, cancellation);
        return response.Content.Headers.ContentRange?.From == _position
            && await _connection.ReadAsync(_purpose, response, ReceiveAsync, cancellation);
    }

    private HttpRequestMessage Request()
    {
        var request = new HttpRequestMessage(
            HttpMethod.Get, _connection.Address(_purpose.Image, $"blobs/{_purpose.Blob}"));
        request.Headers.Range = new RangeHeaderValue(_position, _end - 1);
        return request;
    }

    private async Task<bool> ReceiveAsync(Stream body, Action onData, CancellationToken cancellation)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        try
        {
            while (_position < _end)
            {
                var wanted = (int)Math.Min(buffer.Length, _end - _position);
                var read = await body.ReadAsync(buffer.AsMemory(0, wanted), cancellation);
                if (read == 0)
                    throw _purpose.Fail(RegistryFailure.Unreachable,
                        $"truncated: the connection ended at byte {_position} instead of {_end}");
                _file.WriteAhead(_position, buffer.AsSpan(0, read));
                _position += read;
                onData();
            }
            return true;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}

using System.Buffers;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Http1;

/// <summary>Passes the body of an HTTP/1 request to a replica.</summary>
internal sealed class RequestBody(Client client, HttpSettings settings)
{
    public const string BadChunks = "the chunks of the body cannot be understood";

    private const int BufferSize = 64 << 10;

    private BodyMeter _meter;
    private volatile bool _isUnwanted;
    private byte[] _rest = [];

    public bool IsDone => _meter.IsDone;

    /// <summary>True if the client sent an invalid chunk.</summary>
    public bool IsBad => _meter.IsBad;

    /// <summary>
    /// True if the client disconnected, was too slow, or sent an invalid chunk, so that the body is incomplete.
    /// </summary>
    public bool IsCut { get; private set; }

    /// <summary>
    /// Prepares for a new body. <paramref name="arrived"/> has the bytes that have arrived after the headers.
    /// </summary>
    /// <returns>The number of these bytes that belong to the body.</returns>
    public int Begin(Framing framing, ReadOnlySpan<byte> arrived)
    {
        (_meter, _isUnwanted, IsCut, _rest) = (new BodyMeter(framing), false, false, []);
        return _meter.IsDone ? 0 : _meter.Take(arrived);
    }

    /// <summary>Sends the rest of the body to the replica as it arrives.</summary>
    public async Task SendAsync(BackendConnection to)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        try
        {
            while (!IsDone && !IsCut)
                await SendNextAsync(to, buffer);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Returns the bytes that arrived after the end of the body. The next request begins with them.</summary>
    public byte[] TakeRest() => Interlocked.Exchange(ref _rest, []);

    /// <summary>
    /// Discards the rest of the body, because the replica has already answered. The rest must still be read. If the
    /// connection were closed with unread data, the client could lose the response.
    /// </summary>
    public void Discard() => _isUnwanted = true;

    private async ValueTask SendNextAsync(BackendConnection to, byte[] buffer)
    {
        if (!_isUnwanted)
            client.Expect(settings.StallTimeout);
        var count = await ReadAsync(buffer.AsMemory(0, _meter.Wanted(buffer.Length)));
        if (!_isUnwanted)
            client.ExpectNothing();
        var taken = _meter.Take(buffer.AsSpan(0, count));
        IsCut = count == 0 || IsBad;
        if (taken < count)
            _rest = buffer.AsSpan(taken, count - taken).ToArray();
        if (IsCut)
            to.Close();
        else if (!_isUnwanted)
            // Ignore a failed write, because the replica may have answered before it closed its side. The code that
            // reads the response detects that.
            await to.TryWriteAsync(buffer.AsMemory(0, taken));
    }

    private async ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        try
        {
            return await client.ReadAsync(buffer);
        }
        catch (Exception e) when (ConnectionEnds.IsEnd(e))
        {
            return 0;
        }
    }
}

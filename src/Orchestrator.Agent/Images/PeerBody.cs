namespace Orchestrator.Agent.Images;

/// <summary>Reads the response of another node. It converts network errors into an <see cref="HttpRequestException"/>.
/// So the caller does not confuse them with errors of its own disk.</summary>
internal sealed class PeerBody(Stream body) : IAsyncDisposable
{
    /// <summary>Called whenever data has arrived, so that the caller can notice a node that sends nothing.</summary>
    public Action Received { get; init; } = () => { };

    /// <returns>0 at the end.</returns>
    public async Task<int> ReadAsync(Memory<byte> buffer, CancellationToken stop)
    {
        try
        {
            var read = await body.ReadAsync(buffer, stop);
            Received();
            return read;
        }
        catch (IOException e)
        {
            throw new HttpRequestException(e.Message, e);
        }
    }

    public async Task FillAsync(Memory<byte> buffer, CancellationToken stop)
    {
        while (buffer.Length > 0)
        {
            var read = await ReadAsync(buffer, stop);
            if (read == 0)
                throw new HttpRequestException("the response ended too early");
            buffer = buffer[read..];
        }
    }

    public ValueTask DisposeAsync() => body.DisposeAsync();
}

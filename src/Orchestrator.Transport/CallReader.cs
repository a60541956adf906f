using Grpc.Core;

namespace Orchestrator.Transport;

/// <summary>The requests of a call on a server. Disposing ends a read that is under way. Kestrel reuses the stream for
/// the next call of the connection, and a read that outlives its call would break that one.</summary>
public sealed class CallReader<T>(IAsyncStreamReader<T> requests) : IAsyncStreamReader<T>, IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new CancellationTokenSource();
    private readonly SemaphoreSlim _reading = new SemaphoreSlim(1);

    public T Current => requests.Current;

    /// <exception cref="IOException">The call has ended.</exception>
    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _end.Token);
        try
        {
            return await ReadAsync(either.Token);
        }
        catch (OperationCanceledException e)
            when (_end.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new IOException("the call has ended", e);
        }
    }

    // The fields stay usable, because a late reader must get the same failure as one that was waiting.
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _reading.WaitAsync();
    }

    private async Task<bool> ReadAsync(CancellationToken cancellation)
    {
        await _reading.WaitAsync(cancellation);
        try
        {
            return await requests.MoveNext(cancellation);
        }
        finally
        {
            _reading.Release();
        }
    }
}

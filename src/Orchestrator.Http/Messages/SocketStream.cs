using Orchestrator.Linux;

namespace Orchestrator.Http.Messages;

/// <summary>A stream over a client's socket. Bytes that were read too early, for example to detect the client's
/// protocol, can be put back.</summary>
internal sealed class SocketStream(LoopSocket socket) : AsyncStream
{
    private ReadOnlyMemory<byte> _unread;
    private Task<int>? _readiness;

    /// <summary>Puts bytes back, so that the next read begins with them.</summary>
    public void Unread(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.IsEmpty)
            _unread = (byte[])[.. bytes, .. _unread.Span];
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_unread.IsEmpty)
            return cancellationToken.CanBeCanceled ? WaitAsync(buffer, cancellationToken) : socket.ReadAsync(buffer);
        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return new ValueTask<int>(count);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var writing = socket.WriteAsync(buffer);
        if (!writing.IsCompletedSuccessfully)
            return FinishAsync(writing);
        return writing.Result ? ValueTask.CompletedTask : ValueTask.FromException(Closed());
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            socket.Dispose();
        base.Dispose(disposing);
    }

    private static async ValueTask FinishAsync(ValueTask<bool> writing)
    {
        if (!await writing)
            throw Closed();
    }

    private static IOException Closed() => new("the other side has closed the connection");

    // Waits until data has arrived, and reads it only then. So a cancellation can end only the waiting, and never loses
    // data.
    private async ValueTask<int> WaitAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        _readiness ??= socket.ReadAsync(Memory<byte>.Empty).AsTask();
        await _readiness.WaitAsync(cancellation);
        _readiness = null;
        return buffer.IsEmpty ? 0 : await socket.ReadAsync(buffer);
    }
}

using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Pipe = System.IO.Pipelines.Pipe;

namespace Orchestrator.DockerApi.Wire;

/// <summary>Carries a client's bytes to Kestrel. Kestrel's own transport takes the end of the input for the end of the
/// connection, but Docker's clients close their input and go on reading.</summary>
internal sealed class ClientConnection : DefaultConnectionContext, IDuplexPipe
{
    private const int ReadWaitsMost = 250;
    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(1);
    private readonly NetworkStream _stream;
    private readonly Pipe _received = new();
    private readonly CancellationTokenSource _closed = new();
    private readonly Action _disposed;
    private readonly Task _work;

    public ClientConnection(Socket socket, Func<Task<SocketRights>> rights, Action disposed)
    {
        (_stream, FindRightsAsync, _disposed) = (new(socket, ownsSocket: true), rights, disposed);
        Output = PipeWriter.Create(_stream, new(leaveOpen: true));
        (Transport, ConnectionClosed) = (this, _closed.Token);
        Features.Set(this);
        _work = Task.WhenAll(ReceiveAsync(), WatchAsync());
    }

    public Func<Task<SocketRights>> FindRightsAsync { get; }

    /// <summary>The connection ends when the socket no longer has these rights, so a revocation ends streams
    /// too.</summary>
    public SocketRights? UsedRights { get; set; }

    public PipeReader Input => _received.Reader;

    public PipeWriter Output { get; }

    public bool IsHijacked { get; private set; }

    public Stream Hijack()
    {
        IsHijacked = true;
        return _stream;
    }

    /// <summary>Gives the client a moment to read what was sent. Some read the head of an answer through a buffer, and
    /// the rest from the bare socket. They would lose output that arrives together with the head.</summary>
    public async Task AwaitReadAsync()
    {
        for (var waits = 0; waits < ReadWaitsMost && !HasLeft(); waits++)
        {
            if (FileDescriptors.UnreadByPeer(_stream.Socket.SafeHandle) == 0)
                return;
            await Task.Delay(1, ConnectionClosed);
        }
    }

    public override void Abort(ConnectionAbortedException abortReason)
    {
        try
        {
            _closed.CancelAsync().Detach();
            _stream.Socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection has ended already.
        }
    }

    public override async ValueTask DisposeAsync()
    {
        Abort();
        await _work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Input.CompleteAsync();
        await _stream.DisposeAsync();
        _closed.Dispose();
        _disposed();
        await base.DisposeAsync();
    }

    private async Task ReceiveAsync()
    {
        await _stream.CopyToAsync(_received.Writer, ConnectionClosed)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _received.Writer.CompleteAsync();
        if (HasLeft())
            Abort();
    }

    private async Task WatchAsync()
    {
        do
            await Task.Delay(s_look, ConnectionClosed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!HasLeft() && (UsedRights is not { } used || used == await FindRightsAsync()));
        Abort();
    }

    // A Unix socket reports a hang-up only when the client has closed both directions.
    public bool HasLeft() => ConnectionClosed.IsCancellationRequested
        || FileDescriptors.Poll((int)_stream.Socket.SafeHandle.DangerousGetHandle(), PollEvents.None, 0) != 0;
}

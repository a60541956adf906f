using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Orchestrator.Execution;

namespace Orchestrator.Control.Store.Peers;

/// <summary>
/// A connection to another server. It is opened when it is needed, and again after it broke. Only one request runs at a
/// time. A request waits for the connection for at most <paramref name="patience"/>.
/// </summary>
internal sealed class PeerConnection(EndPoint address, Hello hello, SslClientAuthenticationOptions? tls, TimeSpan patience) : IDisposable
{
    // After a failure, a server is not contacted again for this time. Otherwise the leader might try a thousand times a
    // second.
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(50);

    private readonly TimeSpan _openTimeout = TimeSpan.FromSeconds(Math.Max(2, patience.TotalSeconds));
    private readonly SemaphoreSlim _turn = new(1);
    private readonly CancellationTokenSource _closing = new();
    private Task<Conversation>? _opening;
    private long _openedAt;

    /// <summary>
    /// Sends a request. It throws the exceptions of the network, <see cref="TimeoutException"/> after
    /// <paramref name="silence"/> without progress in either direction, and <see cref="InvalidDataException"/> for
    /// invalid messages.
    /// </summary>
    public async Task<Answer> AskAsync(Func<Conversation, Task<Answer>> exchange, TimeSpan silence, CancellationToken token)
    {
        await _turn.WaitAsync(token).ConfigureAwait(false);
        try
        {
            var reused = _opening is { IsCompletedSuccessfully: true };
            try
            {
                return await ExchangeAsync(exchange, silence, token).ConfigureAwait(false);
            }
            catch (IOException) when (reused && !token.IsCancellationRequested)
            {
                // The other server was probably restarted since the connection was opened. So the request is sent again
                // on a new connection. This is safe, because every request may be repeated.
                return await ExchangeAsync(exchange, silence, token).ConfigureAwait(false);
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose()
    {
        // Ends all running requests with an error. The semaphore is not disposed, because these requests still release
        // it.
        _closing.Cancel();
        if (_opening is { IsCompletedSuccessfully: true })
            _opening.Result.Dispose();
    }

    private async Task<Answer> ExchangeAsync(Func<Conversation, Task<Answer>> exchange, TimeSpan silence, CancellationToken token)
    {
        // A busy server may need longer to accept the connection than this caller waits. The connection is opened
        // nevertheless, so that the next request can use it.
        var conversation = await OpeningAsync().WaitAsync(patience, token).ConfigureAwait(false);
        try
        {
            return await conversation.ExchangeAsync(exchange, silence, token).ConfigureAwait(false);
        }
        finally
        {
            if (!conversation.IsUsable)
                Drop(conversation);
        }
    }

    private Task<Conversation> OpeningAsync()
    {
        if (_opening is null || (_opening.IsFaulted && TimeSpan.FromMilliseconds(Environment.TickCount64 - _openedAt) > s_pause))
        {
            _openedAt = Environment.TickCount64;
            _opening = OpenAsync();
        }
        return _opening;
    }

    private void Drop(Conversation conversation)
    {
        _opening = null;
        conversation.Dispose();
    }

    private async Task<Conversation> OpenAsync()
    {
        ObjectDisposedException.ThrowIf(_closing.IsCancellationRequested, this);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var limit = new TimeLimit(_openTimeout, _closing.Token);
        try
        {
            await socket.ConnectAsync(address, limit.Token).ConfigureAwait(false);
            var frames = new FrameStream(await SecureAsync(new NetworkStream(socket), limit.Token).ConfigureAwait(false));
            await frames.WriteAsync(FrameKind.Hello, hello, limit.Token).ConfigureAwait(false);
            return new(socket, frames);
        }
        catch (OperationCanceledException)
        {
            socket.Dispose();
            throw new TimeoutException($"no connection to {address} within {_openTimeout.TotalSeconds} s");
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task<Stream> SecureAsync(Stream plain, CancellationToken token)
    {
        if (tls is null)
            return plain;
        var secured = new SslStream(plain);
        await secured.AuthenticateAsClientAsync(tls, token).ConfigureAwait(false);
        return secured;
    }
}

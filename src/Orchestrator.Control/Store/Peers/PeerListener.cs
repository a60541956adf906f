using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store.Members;
using Orchestrator.Execution;

namespace Orchestrator.Control.Store.Peers;

/// <summary>
/// Accepts connections of other servers on the Raft port. Each connection has its own session. Failed handshakes are
/// refused, and reported to <see cref="StoreTls.Refused"/>.
/// </summary>
internal sealed class PeerListener : IAsyncDisposable
{
    private static readonly TimeSpan s_handshakeTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_acceptPause = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan s_warningPause = TimeSpan.FromMinutes(1);

    private readonly StoreTls? _tls;
    private readonly RaftGroup _group;
    private readonly ILogger _log;
    private readonly Socket _socket;
    private readonly CancellationTokenSource _closing = new();
    private readonly ConcurrentDictionary<Task, bool> _sessions = [];
    private readonly Task _accepting;
    private long _warnedAt = long.MinValue / 2;

    /// <exception cref="SocketException">The address cannot be used.</exception>
    public PeerListener(StoreOptions options, RaftGroup group)
    {
        (_tls, _group, _log) = (options.Tls, group, options.Loggers.CreateLogger<PeerListener>());
        var address = RaftAddress.ParseListen(options.ListenAddress);
        _socket = new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            _socket.Bind(address);
            _socket.Listen();
        }
        catch
        {
            _socket.Dispose();
            throw;
        }
        _accepting = AcceptAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        _socket.Dispose();
        await _accepting.ConfigureAwait(false);
        await Task.WhenAll(_sessions.Keys).ConfigureAwait(false);
        _closing.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_closing.IsCancellationRequested)
        {
            try
            {
                var session = ServeAsync(await _socket.AcceptAsync(_closing.Token).ConfigureAwait(false));
                _sessions.TryAdd(session, true);
                session.Detach();
                _ = session.ContinueWith(done => _sessions.TryRemove(done, out _), TaskScheduler.Default);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
            {
                if (_closing.IsCancellationRequested)
                    return;
                _log.LogWarning("cannot accept connections of other servers: {Reason}", e.Message);
                await Task.Delay(s_acceptPause).ConfigureAwait(false);
            }
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        await Task.Yield();
        using var owned = socket;
        try
        {
            socket.NoDelay = true;
            // If a server fails or loses its network, it cannot close the connection. Keep-alive detects this.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 30);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 10);
            if (await SecureAsync(socket).ConfigureAwait(false) is { } stream
                && _group.Accepts((stream as SslStream)?.RemoteCertificate))
                await new PeerSession(_group, new(stream), () => IsValid(stream), _closing.Token).RunAsync()
                    .ConfigureAwait(false);
        }
        catch (NotSupportedException e)
        {
            WarnOf(socket.RemoteEndPoint, e.Message);
        }
        catch (Exception e) when (IsOfConnection(e))
        {
            _log.LogDebug("a connection of another server ended: {Reason}", e.Message);
        }
        catch (Exception e)
        {
            _log.LogError(e, "a request of another server failed");
        }
    }

    // The warning is written at most once a minute, because a refused server tries to connect many times a second.
    private void WarnOf(EndPoint? sender, string reason)
    {
        var (now, warned) = (Environment.TickCount64, Volatile.Read(ref _warnedAt));
        if (now - warned >= s_warningPause.TotalMilliseconds
            && Interlocked.CompareExchange(ref _warnedAt, now, warned) == warned)
            _log.LogWarning("the server at {Sender} cannot take part: {Reason}", sender, reason);
    }

    private bool IsValid(Stream stream) =>
        stream is not SslStream secured || _tls?.IsValid?.Invoke(secured.RemoteCertificate) != false;

    /// <summary>Does the TLS handshake. Returns null if the connection was refused.</summary>
    private async Task<Stream?> SecureAsync(Socket socket)
    {
        var plain = new NetworkStream(socket);
        if (_tls is null)
            return plain;
        var secured = new SslStream(plain);
        using var limit = new TimeLimit(s_handshakeTimeout, _closing.Token);
        try
        {
            await secured.AuthenticateAsServerAsync(_tls.Server, limit.Token).ConfigureAwait(false);
            return secured;
        }
        catch (AuthenticationException)
        {
            _tls.Refused?.Invoke(socket.RemoteEndPoint);
            return null;
        }
    }

    private static bool IsOfConnection(Exception e) =>
        e is IOException or SocketException or OperationCanceledException or ObjectDisposedException or InvalidDataException;
}

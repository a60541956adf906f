using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.DockerApi.Wire;

/// <summary>Gives Kestrel the connections of all sockets. Sockets of services come and go while it runs.</summary>
internal sealed class SocketListeners : IConnectionListenerFactory, IConnectionListener
{
    private static readonly TimeSpan s_backOff = TimeSpan.FromMilliseconds(20);
    private readonly Channel<ConnectionContext> _accepted = Channel.CreateUnbounded<ConnectionContext>();

    public EndPoint EndPoint { get; } = new UnixDomainSocketEndPoint("/docker.sock");

    /// <summary>Serves until the result is disposed. Clients beyond the limit wait.</summary>
    public IDisposable Listen(string path, uint mode, int clientsMost, Func<Task<SocketRights>> rights)
    {
        // .NET deletes the path of a socket when it closes, but mounts need the file. So bind another name.
        var first = Path.ChangeExtension(path, "new");
        var socket = UnixListener.Open(first, mode);
        try
        {
            FileSystem.Rename(first, path);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
        AcceptAllAsync(socket, clientsMost, rights).Detach();
        return socket;
    }

    /// <summary>Gives Kestrel a connection that was accepted elsewhere.</summary>
    public bool TryAdd(ConnectionContext connection) => _accepted.Writer.TryWrite(connection);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new(this);

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await _accepted.Reader.WaitToReadAsync(cancellationToken) && _accepted.Reader.TryRead(out var next) ? next
            : null;

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

    public ValueTask DisposeAsync()
    {
        _accepted.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    private async Task AcceptAllAsync(Socket socket, int clientsMost, Func<Task<SocketRights>> rights)
    {
        var clients = 0;
        while (!socket.SafeHandle.IsClosed)
        {
            if (Volatile.Read(ref clients) >= clientsMost || await TryAcceptAsync(socket) is not { } client)
            {
                await Task.Delay(s_backOff);
                continue;
            }
            Interlocked.Increment(ref clients);
            var connection = new ClientConnection(client, rights, () => Interlocked.Decrement(ref clients));
            if (!_accepted.Writer.TryWrite(connection))
                await connection.DisposeAsync();
        }
    }

    private static async Task<Socket?> TryAcceptAsync(Socket socket)
    {
        try
        {
            return await socket.AcceptAsync();
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return null;
        }
    }
}

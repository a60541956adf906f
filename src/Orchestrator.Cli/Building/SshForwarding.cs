using System.Collections.Concurrent;
using System.Net.Sockets;
using Google.Protobuf;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Cli.Building;

/// <summary>Connects steps with `--mount=type=ssh` to the SSH agents of the user. Keys never leave the
/// agent.</summary>
/// <param name="sockets">The sockets of the agents by id.</param>
/// <param name="send">Sends a message to the builder.</param>
internal sealed class SshForwarding(IReadOnlyDictionary<string, string> sockets, Action<BuildInput> send) : IDisposable
{
    private const int BufferBytes = 16 << 10;

    private readonly ConcurrentDictionary<int, Socket> _connections = [];

    public async Task ReceiveAsync(BuildStream message, CancellationToken cancellation)
    {
        var isNew = !_connections.TryGetValue(message.Number, out var connection);
        if (isNew && message.IsLast && message.Data.IsEmpty)
            return;
        try
        {
            connection ??= await ConnectAsync(message, cancellation);
            await connection.SendAsync(message.Data.Memory, cancellation);
            if (message.IsLast)
                connection.Shutdown(SocketShutdown.Send);
        }
        catch (Exception ended) when (ended is SocketException or ObjectDisposedException)
        {
            End(message.SshId, message.Number);
        }
    }

    public void Dispose()
    {
        foreach (var connection in _connections.Values)
            connection.Dispose();
    }

    private async Task<Socket> ConnectAsync(BuildStream message, CancellationToken cancellation)
    {
        var connection = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        _connections[message.Number] = connection;
        await connection.ConnectAsync(new UnixDomainSocketEndPoint(sockets[message.SshId]), cancellation);
        AnswerAsync(connection, message.SshId, message.Number, cancellation).Detach();
        return connection;
    }

    private async Task AnswerAsync(Socket connection, string id, int number, CancellationToken cancellation)
    {
        try
        {
            var buffer = new byte[BufferBytes];
            for (int read; (read = await connection.ReceiveAsync(buffer, cancellation)) > 0;)
            {
                var data = ByteString.CopyFrom(buffer, 0, read);
                send(new BuildInput { Stream = new BuildStream { SshId = id, Number = number, Data = data } });
            }
        }
        catch (Exception ended) when (ended is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // Ignore this error, because the builder is told below that the connection has ended.
        }
        End(id, number);
    }

    private void End(string id, int number)
    {
        if (!_connections.TryRemove(number, out var connection))
            return;
        connection.Dispose();
        send(new BuildInput { Stream = new BuildStream { SshId = id, Number = number, IsLast = true } });
    }
}

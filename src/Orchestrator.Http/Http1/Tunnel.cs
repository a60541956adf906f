using System.Buffers;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Http1;

/// <summary>
/// Copies all bytes in both directions after a connection has switched to another protocol, such as WebSocket.
/// </summary>
internal static class Tunnel
{
    private const int BufferSize = 16 << 10;

    /// <summary>
    /// Copies until the replica closes its side or the client disconnects. <paramref name="arrived"/> has the bytes
    /// that the client has already sent. <paramref name="end"/> is called when the replica has closed its side, and
    /// must end the read that waits for the client.
    /// </summary>
    /// <returns>The number of bytes that the client got.</returns>
    public static async Task<long> RunAsync(Stream client, BackendConnection replica, ReadOnlyMemory<byte> arrived,
        Action end)
    {
        var sending = SendAsync(client, replica, arrived);
        var sent = await ReceiveAsync(client, replica);
        // The replica has closed its side and cannot answer any more, so stop reading from the client.
        end();
        replica.Close();
        await sending;
        return sent;
    }

    private static async Task SendAsync(Stream client, BackendConnection replica, ReadOnlyMemory<byte> arrived)
    {
        var isOpen = await replica.TryWriteAsync(arrived);
        while (isOpen && await ReadAsync(client) is { } data)
        {
            isOpen = data.Count > 0 && await replica.TryWriteAsync(data);
            ArrayPool<byte>.Shared.Return(data.Array!);
        }
        replica.EndWriting();
    }

    /// <summary>Waits for the next data from the client.</summary>
    /// <returns>Null if the client has disconnected.</returns>
    private static async ValueTask<ArraySegment<byte>?> ReadAsync(Stream client)
    {
        try
        {
            // Take a buffer only when data has arrived, because most of these connections are idle most of the time.
            _ = await client.ReadAsync(Memory<byte>.Empty);
            var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
            return new ArraySegment<byte>(buffer, 0, await client.ReadAsync(buffer));
        }
        catch (Exception e) when (ConnectionEnds.IsEnd(e))
        {
            return null;
        }
    }

    private static async Task<long> ReceiveAsync(Stream client, BackendConnection replica)
    {
        var sent = 0L;
        try
        {
            while (replica.Unread.Length > 0 || replica.Add(await replica.FillAsync()))
            {
                await client.WriteAsync(replica.Unread);
                sent += replica.Unread.Length;
                replica.Take(replica.Unread.Length);
            }
        }
        catch (Exception e) when (ConnectionEnds.IsEnd(e))
        {
            // The client has disconnected, so there is nothing more to send.
        }
        return sent;
    }
}

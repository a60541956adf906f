using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Transport;

/// <summary>Copies between a TCP connection and a gRPC stream, at both ends of <c>orc port-forward</c>.</summary>
public static class PortStreams
{
    private const int ChunkBytes = 64 << 10;

    /// <summary>Ends when the peer of the socket has finished sending, or has reset the connection.</summary>
    public static async Task FromSocketAsync(
        Socket socket, IAsyncStreamWriter<PortData> stream, CancellationToken cancellation)
    {
        var buffer = new byte[ChunkBytes];
        try
        {
            while (await socket.ReceiveAsync(buffer, cancellation) is var count and > 0)
                await stream.WriteAsync(new() { Data = ByteString.CopyFrom(buffer, 0, count) }, cancellation);
        }
        catch (SocketException)
        {
            // The other end sees the end of the data.
        }
    }

    /// <summary>Ends with the stream, and then tells the peer of the socket that no data follows.</summary>
    public static async Task ToSocketAsync(
        IAsyncStreamReader<PortData> stream, Socket socket, CancellationToken cancellation)
    {
        try
        {
            await foreach (var message in stream.ReadAllAsync(cancellation))
                await socket.SendAsync(message.Data.Memory, cancellation);
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // The peer has gone, which the reader of the socket notices, too.
        }
    }
}

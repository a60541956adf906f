using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Model;

namespace Orchestrator.Agent.Session;

/// <summary>
/// Makes the calls that servers pass on for their clients. They go to the agent's own socket, so that a remote client
/// gets the same behaviour as a local one.
/// </summary>
internal sealed class EngineRelay(string socketPath) : IDisposable
{
    private static readonly Marshaller<byte[]> s_bytes = new(bytes => bytes, bytes => bytes);

    private readonly GrpcChannel _channel = GrpcChannel.ForAddress("http://engine", new GrpcChannelOptions
    {
        DisposeHttpClient = true,
        MaxReceiveMessageSize = null,
        HttpHandler = new SocketsHttpHandler
        {
            UseProxy = false,
            EnableMultipleHttp2Connections = true,
            ConnectCallback = (_, cancellation) => ConnectAsync(socketPath, cancellation),
        },
    });

    /// <summary>Ends when the server has closed the stream, which also cancels the call.</summary>
    /// <param name="path">The method, such as "/orchestrator.v1.LocalBuilds/Build".</param>
    public async Task RunAsync(
        string path, AsyncDuplexStreamingCall<StreamChunk, StreamChunk> server, CancellationToken stopping)
    {
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var names = path.Split('/');
        var method = new Method<byte[], byte[]>(MethodType.DuplexStreaming, names[1], names[2], s_bytes, s_bytes);
        using var call = _channel.CreateCallInvoker()
            .AsyncDuplexStreamingCall(method, null, new CallOptions(cancellationToken: abandoned.Token));
        var answering = AnswerAsync(call.ResponseStream, server.RequestStream, stopping);
        try
        {
            await foreach (var chunk in server.ResponseStream.ReadAllAsync(stopping))
                await RequestAsync(chunk, call.RequestStream);
        }
        finally
        {
            await abandoned.CancelAsync();
            await answering;
        }
    }

    public void Dispose() => _channel.Dispose();

    private static async Task RequestAsync(StreamChunk chunk, IClientStreamWriter<byte[]> engine)
    {
        try
        {
            await (chunk.EngineEnd is null
                ? engine.WriteAsync(chunk.EngineMessage.ToByteArray()) : engine.CompleteAsync());
        }
        catch (Exception e) when (e is RpcException or InvalidOperationException)
        {
            // The call has ended, and its answers say why.
        }
    }

    private static async Task AnswerAsync(
        IAsyncStreamReader<byte[]> engine, IClientStreamWriter<StreamChunk> server, CancellationToken stopping)
    {
        var end = new EngineCallEnd();
        try
        {
            await foreach (var message in engine.ReadAllAsync(stopping))
                await server.WriteAsync(new() { EngineMessage = UnsafeByteOperations.UnsafeWrap(message) }, stopping);
        }
        catch (RpcException e)
        {
            end = new() { Status = (int)e.StatusCode, Detail = e.Status.Detail };
        }
        await server.WriteAsync(new() { EngineEnd = end }, stopping);
        await server.CompleteAsync();
    }

    private static async ValueTask<Stream> ConnectAsync(string path, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}

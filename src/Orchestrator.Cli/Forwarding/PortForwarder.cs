using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Forwarding;

/// <summary>
/// Passes connections to ports of this machine on to a container. The name is looked up for each connection, so the
/// command survives the replacement of a replica.
/// </summary>
internal sealed class PortForwarder(Session session, string name)
{
    private const int ConnectionsMost = 500;

    private readonly TextWriter _errors = TextWriter.Synchronized(session.Error);
    private int _open;

    public async Task RunAsync(IPAddress address, IReadOnlyList<PortPair> pairs, CancellationToken cancellation)
    {
        await CheckNameAsync(cancellation);
        var listeners = new List<(TcpListener Listener, int Port)>();
        try
        {
            foreach (var pair in pairs)
                listeners.Add((Listen(new(address, pair.Local)), pair.Remote));
            foreach (var (listener, port) in listeners)
                session.Out.WriteLine($"{listener.LocalEndpoint} -> {Text.OneLine(name)}:{port}");
            await await Task.WhenAny(listeners.Select(l => AcceptAsync(l.Listener, l.Port, cancellation)));
        }
        finally
        {
            listeners.ForEach(l => l.Listener.Dispose());
        }
    }

    private async Task CheckNameAsync(CancellationToken cancellation)
    {
        using var call = session.Containers.Stats(new() { Names = { name } }, cancellationToken: cancellation);
        await call.ResponseStream.MoveNext(cancellation);
    }

    private static TcpListener Listen(IPEndPoint address)
    {
        var listener = new TcpListener(address);
        try
        {
            listener.Start();
            return listener;
        }
        catch (SocketException e)
        {
            listener.Dispose();
            throw new RefusedException($"{address} cannot be opened: {e.Message}; choose another one by LOCAL:PORT");
        }
    }

    private async Task AcceptAsync(TcpListener listener, int port, CancellationToken cancellation)
    {
        while (true)
            ServeAsync(await listener.AcceptSocketAsync(cancellation), port, cancellation).Detach();
    }

    private async Task ServeAsync(Socket client, int port, CancellationToken cancellation)
    {
        try
        {
            if (Interlocked.Increment(ref _open) <= ConnectionsMost)
                await ForwardAsync(client, port, cancellation);
            else
                _errors.WriteLine($"orc: a connection is closed, because {ConnectionsMost} are open");
        }
        catch (RpcException e)
        {
            cancellation.ThrowIfCancellationRequested();
            _errors.WriteLine($"orc: a connection to port {port} has failed: {Text.OneLine(e.Status.Detail)}");
            if (ServerChannel.IsServersFault(e))
                session.MoveOn();
        }
        finally
        {
            Interlocked.Decrement(ref _open);
            client.Dispose();
        }
    }

    private async Task ForwardAsync(Socket client, int port, CancellationToken cancellation)
    {
        client.NoDelay = true;
        using var call = session.Containers.ForwardPort(cancellationToken: cancellation);
        await call.RequestStream.WriteAsync(new() { Name = name, Port = port }, cancellation);
        await call.ResponseStream.MoveNext(cancellation);
        SendAsync(client, call.RequestStream, cancellation).Detach();
        await PortStreams.ToSocketAsync(call.ResponseStream, client, cancellation);
    }

    private static async Task SendAsync(
        Socket client, IClientStreamWriter<PortData> stream, CancellationToken cancellation)
    {
        try
        {
            await PortStreams.FromSocketAsync(client, stream, cancellation);
            await stream.CompleteAsync();
        }
        catch (Exception e) when (e is RpcException or InvalidOperationException or IOException)
        {
            // The call has ended, and its receiving side reports the reason.
        }
    }
}

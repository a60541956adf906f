using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Transport;

namespace Orchestrator.Tests.Control.Access;

/// <summary>
/// Opens channels that keep their connection. A <see cref="ServerChannel"/> gives its connection up when a ping is
/// late, which happens whenever the process of the tests stalls.
/// </summary>
internal sealed class LastingChannels : IDisposable
{
    private readonly List<GrpcChannel> _channels = [];

    public CallInvoker Open(string address, Credentials credentials)
    {
        var sockets = new SocketsHttpHandler
        {
            ConnectCallback = async (_, cancellation) =>
                await Tls.ConnectAsync(address, Tls.ToServer(credentials), TimeSpan.FromMinutes(1), cancellation),
            UseProxy = false,
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
        };
        var options = new GrpcChannelOptions { HttpHandler = new ProtocolHandler(sockets), DisposeHttpClient = true };
        _channels.Add(GrpcChannel.ForAddress("http://orchestrator", options));
        return _channels[^1].CreateCallInvoker();
    }

    public void Dispose() => _channels.ForEach(channel => channel.Dispose());
}

using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Agent;

/// <summary>Serves gRPC at a Unix socket that only one user may open.</summary>
internal sealed class GrpcSocket : IAsyncDisposable
{
    // This is more than gRPC allows by default, because a manifest can have thousands of references.
    private const int MaxMessageBytes = 16 << 20;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly WebApplication _app;

    private GrpcSocket(WebApplication app) => _app = app;

    /// <summary>Prepares a host. An earlier socket is replaced, because only one agent runs in a directory.</summary>
    /// <param name="user">The owner of the socket, if it is not this process's user.</param>
    public static WebApplicationBuilder Prepare(
        string path, uint? user, ILoggerFactory loggers, Action<InterceptorCollection> intercept)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers).AddRoutingCore().AddGrpc(grpc =>
        {
            (grpc.MaxReceiveMessageSize, grpc.MaxSendMessageSize) = (MaxMessageBytes, null);
            intercept(grpc.Interceptors);
        });
        builder.Services.Configure<SocketTransportOptions>(sockets => sockets.CreateBoundListenSocket =
            _ => UnixListener.Open(path, owner: user is { } id ? (id, id) : null));
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
            kestrel.ListenUnixSocket(path, listen => listen.Protocols = HttpProtocols.Http2));
        return builder;
    }

    /// <exception cref="IOException">The socket cannot be created.</exception>
    public static async Task<GrpcSocket> StartAsync(WebApplication app)
    {
        await app.StartAsync();
        return new GrpcSocket(app);
    }

    public async ValueTask DisposeAsync()
    {
        using (var limit = new TimeLimit(StopTimeout))
            await _app.StopAsync(limit.Token);
        await _app.DisposeAsync();
    }
}

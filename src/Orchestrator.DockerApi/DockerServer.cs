using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Orchestrator.DockerApi.Wire;

namespace Orchestrator.DockerApi;

/// <summary>Serves the Docker Engine API to the clients of all <see cref="SocketListeners"/>.</summary>
internal sealed class DockerServer(WebApplication app) : IAsyncDisposable
{
    private const int JsonBytesMost = 4 << 20, HeadBytesMost = 32 << 10;

    public static async Task<DockerServer> StartAsync(
        SocketListeners sockets, IEnumerable<ApiRoute> routes, ILogger logger)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(sockets.EndPoint, listen => listen.Protocols = HttpProtocols.Http1);
            // The readers and writers of tar archives are synchronous.
            (kestrel.AllowSynchronousIO, kestrel.AddServerHeader) = (true, false);
            (kestrel.Limits.MaxRequestBodySize, kestrel.Limits.MaxRequestLineSize) = (JsonBytesMost, HeadBytesMost);
            kestrel.Limits.MinResponseDataRate = null;
        });
        builder.Services.RemoveAll<IConnectionListenerFactory>().AddSingleton<IConnectionListenerFactory>(sockets);
        var app = builder.Build();
        app.Run(new RouteTable([.. routes], logger).HandleAsync);
        await app.StartAsync();
        return new(app);
    }

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync(new CancellationToken(canceled: true));
        await app.DisposeAsync();
    }
}

using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Registry.Serving;

namespace Orchestrator.Registry.Sharing;

/// <summary>Serves the images of a node to other machines. It runs in a process without privileges.</summary>
public sealed class NodeImages : IAsyncDisposable
{
    private const int ConnectionsMax = 1000;

    private static readonly TimeSpan s_slowClient = TimeSpan.FromSeconds(30);

    private readonly NodeImagesOptions _options;
    private readonly WebApplication _app;
    private long _usedAt;
    private int _connections;

    private NodeImages(NodeImagesOptions options, ILoggerFactory loggers)
    {
        _options = options;
        var logger = loggers.CreateLogger("images");
        var certificate = new ServerCertificate(
            Path.Combine(options.Credentials, "certificate.pem"), Path.Combine(options.Credentials, "key.pem"), logger);
        _app = Build(certificate, loggers);
        _app.Run(new NodeRequests(new NodeBlobEndpoint(options), new(options.Tunnel), options.Registry).HandleAsync);
        _usedAt = options.Time.GetTimestamp();
    }

    /// <exception cref="System.Security.Cryptography.CryptographicException">The certificate cannot be
    /// used.</exception>
    public static async Task<NodeImages> StartAsync(NodeImagesOptions options, ILoggerFactory loggers)
    {
        var images = new NodeImages(options, loggers);
        await images._app.StartAsync();
        return images;
    }

    /// <summary>Completes when no client has been connected for the idle time.</summary>
    public async Task AwaitIdleAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var unused = _options.Time.GetElapsedTime(Volatile.Read(ref _usedAt));
            var isUsed = Volatile.Read(ref _connections) > 0;
            if (!isUsed && unused >= _options.IdleTimeout)
                return;
            var rest = isUsed ? _options.IdleTimeout : _options.IdleTimeout - unused;
            await Task.Delay(rest, _options.Time, cancellation);
        }
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private WebApplication Build(ServerCertificate certificate, ILoggerFactory loggers)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = ConnectionsMax;
            kestrel.Limits.MaxConcurrentUpgradedConnections = ConnectionsMax;
            kestrel.Limits.MinResponseDataRate = new MinDataRate(bytesPerSecond: 240, gracePeriod: s_slowClient);
            kestrel.ListenHandle(_options.Socket, listen =>
            {
                listen.Protocols = HttpProtocols.Http1;
                listen.Use(next => connection => CountAsync(next, connection));
                listen.UseHttps(new TlsHandshakeCallbackOptions
                {
                    OnConnection = _ => ValueTask.FromResult(certificate.Options),
                });
            });
        });
        return builder.Build();
    }

    private async Task CountAsync(ConnectionDelegate next, ConnectionContext connection)
    {
        Interlocked.Increment(ref _connections);
        try
        {
            await next(connection);
        }
        finally
        {
            Volatile.Write(ref _usedAt, _options.Time.GetTimestamp());
            Interlocked.Decrement(ref _connections);
        }
    }
}

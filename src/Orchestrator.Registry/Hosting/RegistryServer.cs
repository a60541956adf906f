using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Orchestrator.Oci.Content;
using Orchestrator.Registry.Caching;
using Orchestrator.Registry.Serving;
using Orchestrator.Registry.Storing;
using Orchestrator.Registry.Users;

namespace Orchestrator.Registry.Hosting;

/// <summary>A registry for images, with the API of the OCI distribution specification.</summary>
public sealed class RegistryServer : IAsyncDisposable
{
    // When the registry stops, running downloads and uploads have this time to finish.
    private static readonly TimeSpan s_ending = TimeSpan.FromSeconds(5);

    private readonly ContentStore _store;
    private readonly UploadList _uploads;
    private readonly CacheStorage? _cache;
    private readonly WebApplication _app;
    private readonly CancellationTokenSource _stop = new();

    private RegistryServer(RegistryServerOptions options, ContentStore store, TimeProvider time, ILoggerFactory loggers)
    {
        var logger = loggers.CreateLogger("registry");
        var authentication = options.Users is { } users ? new Authentication(users, logger) : null;
        if (options.Tls is null && !IPAddress.IsLoopback(options.Listen.Address))
            logger.LogWarning("the registry uses no TLS, so others in the network can read the passwords of users; "
                + "add --tls-cert and --tls-key");
        var certificate = options.Tls is var (file, key) ? new ServerCertificate(file, key, logger) : null;
        var repositories = new RepositoryList(store, time, logger);
        _store = store;
        _uploads = new UploadList(store.NewTemporary, options.Limits.UploadsMax, time);
        Cleaning = new Cleaning(repositories, _uploads, store, options.Limits, time, logger);
        IRegistryStorage storage = new DirectoryStorage(authentication, repositories, store);
        if (options.Cache is { } cache)
            storage = _cache = new CacheStorage(storage, cache, store, options.Limits, time, logger);
        var handler = new RequestHandler(storage, _uploads, options.Limits, logger);
        _app = Build(options, certificate, loggers);
        _app.Run(handler.HandleAsync);
    }

    /// <summary>The address of the registry, such as "http://127.0.0.1:5000".</summary>
    public Uri Address =>
        new(_app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First());

    /// <summary>Completes with an error if the registry can no longer clean up.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    internal Cleaning Cleaning { get; }

    /// <exception cref="RegistryStartException">The registry cannot start with these options.</exception>
    public static async Task<RegistryServer> StartAsync(
        RegistryServerOptions options, ILoggerFactory loggers, TimeProvider? time = null)
    {
        if (options.Users is null && !IPAddress.IsLoopback(options.Listen.Address))
            throw new RegistryStartException(
                $"without users, everybody who reaches {options.Listen} could change the images: "
                + "listen on 127.0.0.1, or name a file with users");
        ContentStore? store = null;
        try
        {
            if (options.Cache?.Login is { } login)
                UpstreamOptions.ReadLogin(login);
            // A cache has a directory of its own. Its clean-ups would otherwise delete the images that users pushed.
            var directory = Path.Combine(options.DataDirectory, options.Cache is null ? "" : "cache");
            store = new ContentStore(directory, options.FlushDirectory);
            var server = new RegistryServer(options, store, time ?? TimeProvider.System, loggers);
            await server._app.StartAsync();
            server.Completion = server.Cleaning.RunAsync(server._stop.Token);
            return server;
        }
        catch (Exception e) when (e is IOException or SocketException or UnauthorizedAccessException
            or FormatException or CryptographicException)
        {
            store?.Dispose();
            throw new RegistryStartException($"the registry cannot start at {options.Listen}: {e.Message}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        using (var limit = new TimeLimit(s_ending))
            await _app.StopAsync(limit.Token);
        await _app.DisposeAsync();
        _cache?.Dispose();
        _uploads.Dispose();
        _store.Dispose();
        _stop.Dispose();
    }

    private static WebApplication Build(
        RegistryServerOptions options, ServerCertificate? certificate, ILoggerFactory loggers)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            Limit(kestrel, options.Limits);
            kestrel.Listen(options.Listen, listen =>
            {
                if (certificate is not null)
                    listen.UseHttps(new TlsHandshakeCallbackOptions
                    {
                        OnConnection = _ => ValueTask.FromResult(certificate.Options),
                    });
            });
        });
        return builder.Build();
    }

    private static void Limit(KestrelServerOptions kestrel, RegistryLimits limits)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxConcurrentConnections = limits.ConnectionsMax;
        kestrel.Limits.RequestHeadersTimeout = limits.IdleTimeout;
        // The endpoints limit the size and the pauses of bodies themselves, because these limits depend on the request.
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = new MinDataRate(bytesPerSecond: 240, gracePeriod: limits.IdleTimeout);
    }
}

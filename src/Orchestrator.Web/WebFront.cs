using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.ResponseCompression;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Model;
using Orchestrator.Model.Trust;
using Orchestrator.Transport;
using Orchestrator.Web.HttpApi;
using IPNetwork = System.Net.IPNetwork;

namespace Orchestrator.Web;

/// <summary>The HTTPS listener of a server. It passes each call on with the token of its user, and decides nothing
/// about rights.</summary>
public static class WebFront
{
    /// <summary>Serves until it is cancelled.</summary>
    /// <exception cref="IOException">The port cannot be opened.</exception>
    public static async Task RunAsync(WebSettings settings, Action listens, CancellationToken cancellation)
    {
        using var certificate = PemChain.Parse(settings.CertificatePem);
        using var server = new ServerChannel([settings.Server], TrustedAuthorities.Parse(settings.CaCertificatePem));
        using var hooks = new HookFront(server, settings.FrontKey, TimeProvider.System);
        await using var app = Build(settings, certificate);
        var bridge = new Bridge(server, settings, hooks);
        app.UseWebSockets(
            new() { KeepAliveInterval = EventStream.KeepAlive, KeepAliveTimeout = TimeSpan.FromMinutes(1) });
        app.Use(new DashboardFiles().HandleAsync);
        app.UseResponseCompression();
        app.Run(bridge.HandleAsync);
        await app.StartAsync(cancellation);
        listens();
        await Task.Delay(Timeout.Infinite, cancellation);
    }

    private static WebApplication Build(WebSettings settings, PemChain certificate)
    {
        var proxies = settings.Listener.Proxies.Select(ParseSubnet).ToList();
        var address = new IPEndPoint(IPAddress.Parse(settings.Listen), settings.Listener.Port);
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddLogging(logging => logging.SetMinimumLevel(LogLevel.Error)
            .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None)
            .AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace));
        builder.Services.AddResponseCompression(CompressStreams);
        builder.WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => new WebPort(certificate, proxies).Configure(kestrel, address));
        var app = builder.Build();
        if (proxies.Count > 0)
            app.UseForwardedHeaders(Trust(proxies));
        return app;
    }

    // The first message of a watch is large. Only callers with a login get a stream, and none contains a token.
    private static void CompressStreams(ResponseCompressionOptions options)
    {
        (options.EnableForHttps, options.MimeTypes) = (true, ["text/event-stream"]);
        options.Providers.Add<GzipCompressionProvider>();
    }

    private static ForwardedHeadersOptions Trust(List<IPNetwork> proxies)
    {
        var options = new ForwardedHeadersOptions
        {
            ForwardedHeaders = ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedHost, ForwardLimit = null,
        };
        options.KnownProxies.Clear();
        options.KnownIPNetworks.Clear();
        proxies.ForEach(options.KnownIPNetworks.Add);
        return options;
    }

    private static IPNetwork ParseSubnet(string text) => IPAddress.TryParse(text, out var address)
        ? new(address, 8 * address.GetAddressBytes().Length) : IPNetwork.Parse(text);
}

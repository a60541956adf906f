using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Execution;

namespace Orchestrator.Http;

/// <summary>
/// The UDP port for HTTP/3. It is open while there are routes that need it. <paramref name="port"/> returns the port's
/// number when it opens.
/// </summary>
internal sealed class Http3Port(
    Func<int> port, TlsHandshakeCallbackOptions tls, RequestDelegate answer, HttpSettings settings,
        ILoggerFactory loggers) : IAsyncDisposable
{
    private static readonly TimeSpan s_ending = TimeSpan.FromSeconds(1);

    private WebApplication? _app;
    private bool _wasOpen;

    /// <summary>The port's number while it is open; 0 while it is closed.</summary>
    public int Bound { get; private set; }

    /// <summary>Explains why the port could not be opened; null if there is no problem.</summary>
    public string? Trouble { get; private set; }

    /// <summary>Opens or closes the port. Only one call may run at a time.</summary>
    public async Task SetAsync(bool isWanted)
    {
        if (isWanted && _app is null)
            await OpenAsync();
        else if (!isWanted)
            await CloseAsync();
    }

    /// <summary>Closes the port. Open requests get a short time to end.</summary>
    public async ValueTask DisposeAsync() => await CloseAsync();

    private async Task OpenAsync()
    {
        // Look for another program only if this process has not had the port open before. The check would also find old
        // connections of this process, but these do not prevent opening the port again.
        if (!_wasOpen && !IsFree(port()))
        {
            Trouble = Because("another program on this machine uses it");
            return;
        }
        var app = Build();
        try
        {
            await app.StartAsync();
            (_app, _wasOpen) = (app, true);
            var address = app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First();
            (Bound, Trouble) = (int.Parse(address[(address.LastIndexOf(':') + 1)..], CultureInfo.InvariantCulture), null);
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            Trouble = Because(e.Message);
            await app.DisposeAsync();
        }
    }

    private string Because(string reason) =>
        $"HTTP/3 does not work, because UDP port {port()} cannot be opened: {reason}";

    // Check that no other program uses the port. QUIC would share the port with that program without an error, and each
    // would get some of the other's packets.
    private static bool IsFree(int port)
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            socket.Bind(new IPEndPoint(IPAddress.Any, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private async Task CloseAsync()
    {
        Trouble = null;
        if (_app is not { } app)
            return;
        _app = null;
        using (var limit = new TimeLimit(s_ending))
            await app.StopAsync(limit.Token);
        await app.DisposeAsync();
        Bound = 0;
    }

    private WebApplication Build()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder.WebHost.UseKestrelHttpsConfiguration().UseQuic();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            Configure(kestrel);
            kestrel.ListenAnyIP(port(), listen =>
            {
                listen.Protocols = HttpProtocols.Http3;
                listen.UseHttps(tls);
            });
        });
        var app = builder.Build();
        app.Run(answer);
        return app;
    }

    private void Configure(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.AllowAlternateSchemes = true;
        kestrel.RequestHeaderEncodingSelector = _ => Encoding.Latin1;
        kestrel.ResponseHeaderEncodingSelector = _ => Encoding.Latin1;
        // Set Kestrel's limits above those of this server. At its own limits, Kestrel would end the whole connection,
        // and the client would not learn the reason.
        var most = settings.HeadMax * 2;
        (kestrel.Limits.MaxRequestLineSize, kestrel.Limits.MaxRequestHeadersTotalSize) = (most, most);
        kestrel.Limits.MaxRequestHeaderCount = most;
        kestrel.Limits.KeepAliveTimeout = settings.IdleTimeout;
        kestrel.Limits.RequestHeadersTimeout = settings.HeadTimeout;
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
    }
}

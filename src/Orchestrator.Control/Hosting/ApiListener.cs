using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Orchestrator.Control.Trust;
using Orchestrator.Transport;

namespace Orchestrator.Control.Hosting;

/// <summary>
/// The API port, which uses HTTP/2 over mutual TLS. A client that fails the handshake is refused. Repeated failures are
/// logged only once a minute.
/// </summary>
internal sealed class ApiListener(Identity identity, RefusalLog refusals)
{
    private const int StreamsMost = 1000;

    private static readonly object s_handshaken = new(), s_reason = new();
    private (Credentials For, SslStreamCertificateContext Context)? _prepared;

    public void Configure(KestrelServerOptions kestrel, IPEndPoint address)
    {
        kestrel.AddServerHeader = false;
        // The clients of this project do the TLS handshake below HTTP, so their requests have the scheme http on a TLS
        // port. By default, Kestrel refuses such requests.
        kestrel.AllowAlternateSchemes = true;
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
        kestrel.Limits.MaxRequestBodySize = null;
        var http2 = kestrel.Limits.Http2;
        http2.MaxStreamsPerConnection = StreamsMost;
        // Streams that nobody reads must not use up the window of their connection, which the other streams need.
        http2.InitialConnectionWindowSize = StreamsMost * http2.InitialStreamWindowSize;
        (http2.KeepAlivePingDelay, http2.KeepAlivePingTimeout) = (Pings.Patient.After, Pings.Patient.Limit);
        kestrel.Listen(address, Configure);
    }

    private void Configure(ListenOptions listen)
    {
        listen.Protocols = HttpProtocols.Http2;
        listen.Use(next => connection => ReportAsync(next, connection));
        listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = context => ValueTask.FromResult(Options(context.Connection)) });
        listen.Use(next => connection =>
        {
            connection.Items[s_handshaken] = true;
            return next(connection);
        });
    }

    private async Task ReportAsync(ConnectionDelegate next, ConnectionContext connection)
    {
        await next(connection);
        if (!connection.Items.ContainsKey(s_handshaken))
            refusals.Report(connection.RemoteEndPoint, connection.Items.TryGetValue(s_reason, out var reason) ? $"{reason}" : "no TLS handshake");
    }

    private SslServerAuthenticationOptions Options(ConnectionContext connection)
    {
        var mine = identity.Current;
        var prepared = _prepared;
        if (prepared?.For != mine)
            _prepared = prepared = (mine, SslStreamCertificateContext.Create(mine.Certificate, null, offline: true));
        return Tls.ServerOptions(prepared.Value.Context, peer =>
        {
            // Connections without a certificate are accepted, because a new machine needs them to join. A node may also
            // connect with an expired certificate, to renew it. `Authorization` then checks each call.
            if (peer is null || PeerVerification.Former(peer, mine.Trusted) is not null
                || PeerCheck.Refusal(peer, mine) is not { } refusal)
                return true;
            connection.Items[s_reason] = refusal;
            return false;
        });
    }
}

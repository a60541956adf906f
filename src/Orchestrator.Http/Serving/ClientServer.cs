using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Orchestrator.Execution;
using Orchestrator.Http.Http1;
using Orchestrator.Http.Http2;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Http.Serving;

/// <summary>Accepts clients on a port, and detects which protocol each one uses.</summary>
internal sealed class ClientServer : IDisposable
{
    private readonly LoopListener _listener;
    private readonly Gateway _gateway;
    private readonly ClientTable _clients;
    private readonly TlsHandshake? _tls;

    /// <summary>Begins to accept clients. If <paramref name="tls"/> is null, the port does not use TLS.</summary>
    public ClientServer(Socket listener, Gateway gateway, ClientTable clients, TlsHandshake? tls)
    {
        (_gateway, _clients, _tls) = (gateway, clients, tls);
        _listener = new LoopListener(listener, (connection, address) => ServeAsync(connection, address).Detach());
    }

    /// <summary>True while a client is being accepted. It is connected then, but may not be in the client table
    /// yet.</summary>
    public bool IsAccepting => _listener.IsAccepting;

    /// <summary>Closes the port. Clients that are connected remain connected.</summary>
    public void Dispose() => _listener.Dispose();

    public void Adopt(SafeHandle connection, InnerClient client) => LoopSocket.Adopt(
        connection, socket => ServeAsync(socket, IPAddress.Parse(client.Address), client.Stack).Detach());

    private async Task ServeAsync(LoopSocket connection, IPAddress? address, string? preview = null)
    {
        using var client = new Client(connection, address);
        if (!_clients.TryAdd(client))
            return;
        try
        {
            await ServeAsync(client, preview);
        }
        catch (Exception e) when (ConnectionEnds.IsEnd(e))
        {
            // Ignore the error, because clients may disconnect at any time.
        }
        finally
        {
            _clients.Remove(client);
        }
    }

    private async Task ServeAsync(Client client, string? preview)
    {
        client.Expect(_gateway.Settings.HeadTimeout);
        if (preview is null && _gateway.Settings.ProxyProtocol && _gateway.Settings.IsTrusted(client.Address)
            && !await ProxyProtocol.TryReadAsync(client))
            return;
        if (_tls is not null && !await _tls.TryAsync(client))
            return;
        var isHttp2 = client.Stream is SslStream secure
            && secure.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2;
        var forwarding = new ForwardingHeaders(client.Address, client.IsTls, _gateway.Settings, preview);
        if (isHttp2 || await new Http1Connection(client, _gateway, forwarding).RunAsync())
            await new Http2Connection(client, _gateway, forwarding).RunAsync();
        if (client.Stream is SslStream ended)
            await ended.DisposeAsync();
    }
}

using System.Collections.Concurrent;
using Orchestrator.Transport;

namespace Orchestrator.Control.Calls;

/// <summary>HTTP/2 connections to the other servers. The sessions of agents have a connection of their own, so that no
/// transfer delays their heartbeats.</summary>
internal sealed class ServerClients(Identity identity) : IDisposable
{
    private readonly ConcurrentDictionary<(string Address, string Issuer, Lane Lane), HttpMessageInvoker> _clients = [];

    public HttpMessageInvoker For(string address, string? path) => _clients.GetOrAdd(
        (address, identity.Issuer, path == Lanes.SessionPath ? Lane.Session : Lane.Patient),
        key => Open(key.Address, key.Lane == Lane.Session ? Pings.Quick : Pings.Patient));

    /// <summary>Makes later calls use new connections, because TCP resumes late after a dropout. Running calls go on.
    /// </summary>
    public void Forget(string address)
    {
        foreach (var key in _clients.Keys.Where(key => key.Address == address))
            if (_clients.TryRemove(key, out var client))
                client.Dispose();
    }

    public void Dispose()
    {
        foreach (var client in _clients.Values)
            client.Dispose();
    }

    private HttpMessageInvoker Open(string address, Pings pings) => new(new SocketsHttpHandler
    {
        ConnectCallback = async (_, cancellation) =>
            await Tls.ConnectAsync(address, Tls.ToServer(identity.Current), cancellation),
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = null,
        PooledConnectionLifetime = CertificateLife.OfConnection,
        EnableMultipleHttp2Connections = true,
        KeepAlivePingDelay = pings.After,
        KeepAlivePingTimeout = pings.Limit,
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
    });
}

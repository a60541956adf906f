using System.Net;
using System.Net.Sockets;

namespace Orchestrator.Outside;

/// <summary>Checks the server of each request, also after a redirect.</summary>
internal sealed class LimitHandler(IDestinationLimit limit, EnvironmentProxy proxy) : DelegatingHandler
{
    /// <summary>Checks the addresses again, because DNS may give others than it gave for the request.</summary>
    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext to, CancellationToken cancellation)
    {
        var (host, port) = (to.DnsEndPoint.Host.Trim('[', ']'), to.DnsEndPoint.Port);
        var addresses = proxy.IsAt(host, port) ? await Dns.GetHostAddressesAsync(host, cancellation)
            : await limit.ResolveAsync(host, port, cancellation);
        return new NetworkStream(await AddressRace.ConnectAsync(addresses, port, cancellation), ownsSocket: true);
    }

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var url = request.RequestUri!;
        if (proxy.IsBypassed(url))
            await limit.ResolveAsync(url.IdnHost, url.Port, cancellationToken);
        else
            await limit.CheckRelayedAsync(url.IdnHost, url.Port, cancellationToken);
        return await base.SendAsync(request, cancellationToken);
    }
}

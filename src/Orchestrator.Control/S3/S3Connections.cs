using Amazon.Runtime;
using Orchestrator.Outside;

namespace Orchestrator.Control.S3;

/// <summary>Gives the SDK the connections of all outside services, with their rules for proxies.</summary>
internal sealed class S3Connections(S3Silence silence, EnvironmentProxy proxy) : HttpClientFactory
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    public override HttpClient CreateHttpClient(IClientConfig clientConfig) => OutsideClient.Create(
        new OutsideOptions { Redirects = Redirects.Refuse, ConnectTimeout = ConnectTimeout, Proxy = proxy },
        new S3Limits(silence));
}

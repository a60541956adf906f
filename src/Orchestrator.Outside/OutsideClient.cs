namespace Orchestrator.Outside;

/// <summary>Makes the HTTP clients for all services outside the cluster.</summary>
public static class OutsideClient
{
    /// <summary>Lets a request follow a redirect from HTTPS to HTTP. It is for content whose digest is verified.
    /// </summary>
    public static HttpRequestOptionsKey<bool> MayUsePlainHttp { get; } = new HttpRequestOptionsKey<bool>("plain");

    /// <summary>Returns a client that has no time limit for a whole request, so the caller must set one.</summary>
    /// <param name="first">A handler of the caller, which gets each request before all others.</param>
    public static HttpClient Create(OutsideOptions options, DelegatingHandler? first = null)
    {
        var connections = new SocketsHttpHandler
        {
            // Harbor takes a request with its cookie for one from a browser, and refuses it without a CSRF token.
            UseCookies = false, AllowAutoRedirect = false, Proxy = options.Proxy,
            ConnectTimeout = options.ConnectTimeout, ConnectCallback = AddressRace.ConnectAsync,
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(30),
            SslOptions = { CertificateChainPolicy = options.Trust },
        };
        options.Adjust(connections);
        HttpMessageHandler handler = connections;
        if (options.Destinations is { } destinations)
        {
            var limited = new LimitHandler(destinations, options.Proxy) { InnerHandler = connections };
            connections.ConnectCallback = limited.ConnectAsync;
            handler = limited;
        }
        if (options.RateLimitPatience > TimeSpan.Zero)
            handler = new RateLimitHandler(new RateLimitRule(options.RateLimitPatience)) { InnerHandler = handler };
        if (options.Redirects != Redirects.Refuse)
            handler = new RedirectHandler(options.Redirects) { InnerHandler = handler };
        first?.InnerHandler = handler;
        var client = new HttpClient(first ?? handler) { Timeout = Timeout.InfiniteTimeSpan };
        // GitHub's API refuses requests without this header.
        client.DefaultRequestHeaders.UserAgent.ParseAdd("orchestrator/0.1");
        return client;
    }

    /// <summary>True if both addresses have the same scheme, host and port.</summary>
    public static bool IsSameServer(Uri one, Uri other) =>
        (one.Scheme, one.IdnHost, one.Port) == (other.Scheme, other.IdnHost, other.Port);
}

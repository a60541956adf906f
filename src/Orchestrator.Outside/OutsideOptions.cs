using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.Outside;

/// <summary>The settings of a client for a service outside the cluster.</summary>
public sealed record OutsideOptions
{
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(30);

    public Redirects Redirects { get; init; } = Redirects.Follow;

    /// <summary>The longest time for which a request is repeated while the answer is 429. A caller that repeats
    /// requests itself leaves it at zero.</summary>
    public TimeSpan RateLimitPatience { get; init; }

    /// <summary>The authorities to trust, or null for those that .NET has loaded from this machine.</summary>
    public X509ChainPolicy? Trust { get; init; }

    public EnvironmentProxy Proxy { get; init; } = EnvironmentProxy.Current;

    /// <summary>Null if the client may call all servers.</summary>
    public IDestinationLimit? Destinations { get; init; }

    /// <summary>Makes further settings for the connections.</summary>
    public Action<SocketsHttpHandler> Adjust { get; init; } = _ => { };
}

using System.Security.Cryptography.X509Certificates;
using Orchestrator.Outside;

namespace Orchestrator.Oci.Registry;

public sealed record RegistryCredentials(string Username, string Password)
{
    /// <summary>The user name by which Docker's credential helpers say that the secret is an identity token.</summary>
    public const string TokenUser = "<token>";

    /// <summary>A token that is exchanged for access tokens at the registry's token service. It replaces user name and
    /// password.</summary>
    public string? IdentityToken { get; init; }

    /// <summary>A token that is sent to the registry unchanged.</summary>
    public string? RegistryToken { get; init; }

    /// <summary>Makes a login from the two fields that a credential helper gives.</summary>
    public static RegistryCredentials Of(string username, string secret) => username == TokenUser
        ? new RegistryCredentials("", "") { IdentityToken = secret } : new RegistryCredentials(username, secret);

    /// <summary>Returns only the user name, because this text may appear in messages.</summary>
    public override string ToString() => Username;
}

public sealed record RegistryOptions
{
    /// <summary>The registries ("host" or "host:port") that use plain HTTP. Registries on loopback always do.</summary>
    public IReadOnlySet<string> InsecureRegistries { get; init; } = new HashSet<string>();

    /// <summary>The mirrors from which images are pulled before the registry is asked, in this order. Pushes never use
    /// them.</summary>
    public IReadOnlyList<RegistryMirror> Mirrors { get; init; } = [];

    /// <summary>The directory in which Docker keeps certificates of authorities, as in "HOST:PORT/ca.crt".</summary>
    public string CertificateDirectory { get; init; } = "/etc/docker/certs.d";

    /// <summary>Returns certificates of further authorities. Certificates that they issue are trusted for all
    /// registries.</summary>
    public Func<IEnumerable<X509Certificate2>> TrustedRoots { get; init; } = () => [];

    /// <summary>Returns the credentials for a registry, named as in <see cref="ImageReference.Registry"/>. It is called
    /// when the registry asks for authorization. Null: there are none.</summary>
    public Func<string, CancellationToken, ValueTask<RegistryCredentials?>> FindCredentials { get; init; } = (_, _) => default;

    /// <summary>If true, a registry that has a login may redirect to another one, whose login is then used. It is only
    /// for the cluster's logins, because a login that a caller brings proves nothing about the registry.</summary>
    public bool LendsLogins { get; init; }

    /// <summary>Limits all servers, including mirrors and token services. Null: there is no limit.</summary>
    public IDestinationLimit? Destinations { get; init; }

    /// <summary>The number of attempts for a request if the network or the registry (5xx) fails.</summary>
    public int AttemptsMax { get; init; } = 4;

    /// <summary>If true, a rate limit is waited out even if other failures get only one attempt. A HEAD that it refuses
    /// is not repeated as a GET, which would tell the reason but may count as a pull.</summary>
    public bool SparesPulls { get; init; }

    /// <summary>The delay before the second attempt. It doubles with each further one.</summary>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The longest time that a request waits for a rate limit, or for a time that the registry names
    /// (Retry-After). If it names a longer one, the request fails at once.</summary>
    public TimeSpan RetryAfterMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The longest time until a connection exists.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The longest time without an answer from the registry before an attempt fails. The answer for a
    /// whole blob may take several times as long.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The time for the answer to a complete upload. Registries verify and move large layers first.</summary>
    public TimeSpan UploadEndTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The longest time without data during a download before it continues on a new connection.</summary>
    public TimeSpan StallTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The time after which a large download continues over several connections. A fast registry has sent the
    /// whole blob by then, so one connection is enough.</summary>
    internal TimeSpan RangesAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The proxy for all connections.</summary>
    internal EnvironmentProxy Proxy { get; init; } = EnvironmentProxy.Current;

    /// <summary>The clock for the delays between attempts.</summary>
    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Changes how connections are made. Tests need this, because their HTTPS registries have no host name and
    /// no trusted certificate.</summary>
    internal Action<SocketsHttpHandler> Connecting { get; init; } = _ => { };
}

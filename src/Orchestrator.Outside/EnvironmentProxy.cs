using System.Net;

namespace Orchestrator.Outside;

/// <summary>The HTTP proxy that HTTP_PROXY, HTTPS_PROXY and NO_PROXY name. NO_PROXY follows Docker's rules: a host name
/// includes its subdomains, and networks such as 10.0.0.0/8 are possible. .NET supports neither.</summary>
public sealed class EnvironmentProxy : IWebProxy
{
    private readonly Uri? _forHttp, _forHttps;
    private readonly ProxyExceptions _exceptions;

    /// <param name="variable">Returns an environment variable; null if it is not set.</param>
    public EnvironmentProxy(Func<string, string?> variable)
    {
        string? Find(string name) => new[] { variable(name), variable(name.ToLowerInvariant()) }
            .FirstOrDefault(v => !string.IsNullOrWhiteSpace(v));
        var login = new CredentialCache();
        Uri? Read(string name)
        {
            var chosen = Find(name) is null ? "ALL_PROXY" : name;
            if (Find(chosen) is not { } text)
                return null;
            if (!TryParse(text.Trim(), out var address, out var user))
            {
                Problem ??= $"{chosen} is invalid; expected http://[USER:PASSWORD@]HOST:PORT";
                return null;
            }
            if (user is not null && login.GetCredential(address, "Basic") is null)
                login.Add(address, "Basic", user);
            return address;
        }
        (_forHttp, _forHttps) = (Read("HTTP_PROXY"), Read("HTTPS_PROXY"));
        _exceptions = new ProxyExceptions(Find("NO_PROXY") ?? "");
        Credentials = login;
    }

    /// <summary>The proxy of this process.</summary>
    public static EnvironmentProxy Current { get; } = new(Environment.GetEnvironmentVariable);

    /// <summary>A message about an invalid variable, without its value, which may have a password. Null: all are
    /// valid.</summary>
    public string? Problem { get; private set; }

    /// <summary>True if a variable names a proxy.</summary>
    public bool IsSet => (_forHttp ?? _forHttps) is not null;

    public ICredentials? Credentials { get; set; }

    /// <summary>Returns the address of the proxy without a login; null if there is none for the destination.</summary>
    public Uri? GetProxy(Uri destination) =>
        _exceptions.Contains(destination) ? null : destination.Scheme == Uri.UriSchemeHttps ? _forHttps : _forHttp;

    public bool IsBypassed(Uri host) => GetProxy(host) is null;

    internal bool IsAt(string host, int port) =>
        new[] { _forHttp, _forHttps }.Any(proxy => proxy?.IdnHost == host && proxy.Port == port);

    private static bool TryParse(string text, out Uri address, out NetworkCredential? user)
    {
        (address, user) = (null!, null);
        var complete = text.Contains("://", StringComparison.Ordinal) ? text : $"http://{text}";
        // With socks5h, the proxy looks up host names. .NET does not know this name, but lets the proxy do so anyway.
        complete = complete.Replace("socks5h://", "socks5://", StringComparison.OrdinalIgnoreCase);
        if (!Uri.TryCreate(complete, UriKind.Absolute, out var uri)
            || uri.Scheme is not ("http" or "https" or "socks4" or "socks4a" or "socks5") || uri.Host.Length == 0)
            return false;
        address = new UriBuilder(uri.Scheme, uri.Host, uri.Port).Uri;
        if (uri.UserInfo.Split(':', 2) is [{ Length: > 0 } name, .. var password])
            user = new NetworkCredential(Uri.UnescapeDataString(name), Uri.UnescapeDataString(string.Concat(password)));
        return true;
    }
}

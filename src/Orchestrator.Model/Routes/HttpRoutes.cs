using System.Globalization;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Routes;

/// <summary>HTTP routes by host and path. Every node answers all of them, so each route belongs to one service in the
/// cluster. Ports 80 and 443 are reserved as long as there are routes.</summary>
public static class HttpRoutes
{
    public const int Port = 80, TlsPort = 443, RoutesMax = 100;

    public const string HostAccepted = "a host name such as shop.example.com, *.example.com, or * for any";
    public const string PathAccepted = "a path that begins with /, without ?, # and empty parts, such as /cart";

    private const int PathMax = 1024;

    /// <summary>Returns the host and path of a route, such as "shop.example.com/cart".</summary>
    public static string Name(HttpRoute route) => route.Host + route.Path + route.Match() switch
    {
        PathMatch.Prefix when route.Path != "/" => " (prefix)",
        PathMatch.Exact => " (exact)",
        _ => "",
    };

    public static bool HasTls(this HttpRoute route) => route.Certificate.Length > 0 || route.Ordered;

    /// <summary>Returns the name of the cluster's secret that contains a host's certificate, if the cluster ordered
    /// this certificate from an authority.</summary>
    public static string CertificateName(string host) => IsWildcard(host) ? "acme-all" + host[1..] : "acme." + host;

    public static bool IsWildcard(string host) => host.StartsWith("*.", StringComparison.Ordinal);

    public static string WildcardOf(string host) => "*." + host[(host.IndexOf('.') + 1)..];

    /// <summary>Returns the hosts for which the cluster orders certificates. During a blue-green rollout, this includes
    /// the hosts of the version that still has the traffic.</summary>
    public static IReadOnlyCollection<string> OrderedHosts(Service service)
    {
        if (service.Spec.Http.Count == 0 && !service.HasNoTraffic())
            return [];
        var old = service.HasNoTraffic() ? service.VersionWithTraffic()?.Spec.Http ?? [] : [];
        return [.. service.Spec.Http.Concat(old).Where(r => r.Ordered).Select(r => r.Host).Distinct()
            .Order(StringComparer.Ordinal)];
    }

    /// <summary>Returns whether the text is a host name in lower case. Names with other letters must be written as in
    /// DNS (xn--...).</summary>
    public static bool IsHost(string text)
    {
        var name = text.StartsWith("*.", StringComparison.Ordinal) ? text[2..] : text;
        return text == "*" || (text.Length <= 253 && !name.Any(char.IsAsciiLetterUpper) && name.Split('.').All(Names.IsGood));
    }

    /// <summary>A slash at the end of the path has a meaning only if the route does not compare segments.</summary>
    public static bool HasGoodPath(HttpRoute route) =>
        IsPath(route.Match() != PathMatch.Segments && route.Path is [.., not '/', '/'] ? route.Path[..^1] : route.Path);

    public static bool IsPath(string text) =>
        text == "/" || (text.Length is > 1 and <= PathMax && text[0] == '/' && text[1..].Split('/').All(part => part is not ("" or "." or ".."))
            && text.All(c => c is > ' ' and < '\x7f' and not ('?' or '#' or '%' or '\\')));

    /// <summary>Returns the reason why two services cannot be in one cluster, because they use the same route or port.
    /// Returns null if there is no conflict. To check a service for conflicts with itself, pass its spec
    /// twice.</summary>
    /// <param name="spec">The new service.</param>
    /// <param name="other">The existing service.</param>
    /// <param name="holder">The name of the existing service in the message.</param>
    public static string? Clash(ServiceSpec spec, ServiceSpec other, string holder)
    {
        if (spec.Http.Count + other.Http.Count == 0)
            return null;
        if (!ReferenceEquals(spec, other) && spec.Http.FirstOrDefault(r => other.Http.Any(o => Name(o) == Name(r))) is { } taken)
            return $"x-orc-http: requests for {Name(taken)} go to {holder} already; choose another host or path";
        if (PortIn(other, Needed(spec)) is { } held)
            return $"x-orc-http needs port {Text(held.Published)} of every node, which {holder} publishes; "
                + "publish another port there, or route to it by x-orc-http as well";
        return PortIn(spec, Needed(other)) is { } wanted
            ? $"port {Text(wanted.Published)} cannot be published: it is where HTTP routes are answered, such as that of {holder} for {Name(other.Http[0])}; "
                + "write x-orc-http, or publish another port"
            : null;
    }

    /// <summary>Returns the spec of an earlier version with the newest secrets for its routes. The certificates
    /// from then may have expired, and users may have been removed.</summary>
    internal static ServiceSpec KeepCertificates(ServiceSpec current, ServiceSpec next)
    {
        string Newest(HttpRoute route) => current.Http.FirstOrDefault(r => r.Certificate == route.Certificate)?.CertificateVersion ?? route.CertificateVersion;
        if (next.Http.All(r => r.CertificateVersion == Newest(r) && !r.OptionSecrets().Any()))
            return next;
        next = next.Clone();
        foreach (var route in next.Http)
            route.CertificateVersion = Newest(route);
        var secrets = current.Http.SelectMany(r => r.OptionSecrets()).ToList();
        foreach (var secret in next.Http.SelectMany(r => r.OptionSecrets()).Where(secret => !secret.IsConfig))
            secret.Version = secrets.Find(s => s.Key() == secret.Key())?.Version ?? secret.Version;
        return next;
    }

    /// <summary>Returns the reason why no certificate can be ordered for a host, or null if it can.</summary>
    public static string? OrderError(string host) => host == "*"
        ? "tls auto cannot be had for *, because no certificate is for all names; write the name of a secret with one"
        : SecretRules.IsName(CertificateName(host)) ? null : $"tls auto cannot be had for {host}: it is too long; write the name of a secret with a certificate";

    internal static IEnumerable<string> OptionErrors(StackSpec stack) =>
        from service in stack.Services
        from route in service.Http
        from error in OptionRules.Check(route.Options)
        select $"service {service.Name}: x-orc-http {Name(route)}: {error.Key}: {error.Message}";

    internal static IEnumerable<string> Errors(StackSpec stack, ServiceSpec service)
    {
        if (service.Http.Count == 0)
            yield break;
        if (service.Networks.Count == 0)
            yield return "x-orc-http reaches replicas through a network, and the service has none; leave network_mode out";
        if (service.IsScheduled())
            yield return "a service with x-orc-cron cannot have x-orc-http, as it runs only now and then; leave one of them out";
        if (service.Http.Count > RoutesMax)
            yield return Text($"x-orc-http has {service.Http.Count} routes; a service may have {RoutesMax}");
        foreach (var twice in service.Http.CountBy(Name).Where(c => c.Value > 1))
            yield return $"x-orc-http has {twice.Key} {Text(twice.Value)} times; once is enough";
        foreach (var error in service.Http.SelectMany(r => Errors(stack, r)))
            yield return $"x-orc-http {error}";
    }

    private static IEnumerable<string> Errors(StackSpec stack, HttpRoute route)
    {
        if (!IsHost(route.Host))
            yield return $"host is '{route.Host}'; it must be {HostAccepted}";
        if (!HasGoodPath(route))
            yield return $"path is '{route.Path}'; it must be {PathAccepted}";
        if (route.Port is < 0 or > 65535 || (route.Port == 0 && route.NeedsPort()))
            yield return Text($"port is {route.Port}; it must be 1 to 65535");
        if (route.Ordered && OrderError(route.Host) is { } error)
            yield return error;
        if (route.Ordered && route.Certificate.Length > 0)
            yield return $"host {route.Host} has two certificates: that of secret {route.Certificate}, and one that "
                + "the cluster orders by ACME; keep one of them";
        if (route.Certificate.Length > 0 && !stack.Secrets.Any(s => s.Kind == SecretKind.Secret && s.Name == route.Certificate))
            yield return $"tls: secret {route.Certificate} is not defined; add it to the stack's secrets";
        foreach (var secret in route.OptionSecrets())
            if (!stack.Secrets.Any(s => (s.Kind, s.Name) == secret.Key())
                && SecretRules.Name(secret.Key().Kind) is var kind)
                yield return $"{Name(route)}: {kind} {secret.Name} is not defined; add it to the stack's {kind}s";
    }

    /// <summary>Returns the TCP ports on which every node answers the service's routes.</summary>
    internal static int[] Needed(ServiceSpec spec) => spec.Http.Count == 0 ? [] : spec.Http.Any(HasTls) ? [Port, TlsPort] : [Port];

    private static PortSpec? PortIn(ServiceSpec spec, int[] needed) =>
        spec.Ports.FirstOrDefault(p => p.Protocol == Protocol.Tcp && needed.Contains(p.Published));

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}

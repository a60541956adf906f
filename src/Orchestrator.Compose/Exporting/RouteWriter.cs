using Orchestrator.Compose.Yaml;
using Orchestrator.Model;
using static Orchestrator.Compose.Exporting.Nodes;

namespace Orchestrator.Compose.Exporting;

/// <summary>Writes an item of x-orc-http.</summary>
internal static class RouteWriter
{
    private const long YearMs = 365 * 86_400_000L, SecondMs = 1000;

    public static YamlNode Write(HttpRoute route)
    {
        var options = route.Options ?? new RouteOptions();
        return new Section
        {
            { "host", route.Host },
            { "path", If(route.Path != "/", route.Path) },
            { "match", If(options.Match != PathMatch.Segments, options.Match.ToString().ToLowerInvariant()) },
            { "port", route.Port },
            { "tls", route.Ordered ? "auto" : route.Certificate },
            Guards(options),
            Changes(options),
        }.Node;
    }

    private static Section Guards(RouteOptions options) => new Section
    {
        { "allow", Several(options.Allow) },
        { "rate_limit", options.RateLimit is { } limit ? Rate(limit) : null },
        { "redirect", options.Redirect is { } redirect ? Replace(redirect.Url, redirect.Permanent) : null },
        { "cors", options.Cors is { } cors ? Cors(cors) : null },
        { "max_body", Size(options.MaxBodyBytes) },
        { "basic_auth", options.BasicAuth is { } basic ? Basic(basic) : null },
        { "forward_auth", options.ForwardAuth is { } forward ? Forward(forward) : null },
    };

    private static Section Changes(RouteOptions options) => new Section
    {
        { "strip_prefix", Several(options.StripPrefix) },
        { "rewrite", options.Rewrite is { } rewrite ? Replace(rewrite, isPermanent: false) : null },
        { "add_prefix", options.AddPrefix },
        { "request_headers", Map(options.RequestHeaders) },
        { "response_headers", Map(options.ResponseHeaders) },
        { "hsts", options.Hsts is { } hsts ? Hsts(hsts) : null },
        { "compress", options.Compress },
        { "error_page", options.ErrorPage?.Name ?? "" },
        { "sticky", options.Sticky is { } sticky ? Sticky(sticky) : null },
        { "scheme", If(options.Scheme != BackendScheme.Http, options.Scheme.ToString().ToLowerInvariant()) },
        {
            "backend_tls",
            options.BackendTls is { } tls
                ? new Section { { "ca", tls.Ca?.Name ?? "" }, { "name", tls.Name } }.Node : null
        },
    };

    private static YamlNode Rate(RateLimit limit) => new Section
    {
        { "requests", limit.Requests },
        { "per", If(limit.PerMs != SecondMs, TimeOrZero(limit.PerMs)) },
        { "burst", limit.Burst == limit.Requests ? 0 : limit.Burst },
    }.Shorten("requests");

    private static YamlNode Replace(Replacement? replacement, bool isPermanent) => new Section
    {
        { "pattern", replacement?.Pattern ?? "" }, { "to", replacement?.To ?? "" }, { "permanent", isPermanent },
    }.Shorten("to");

    private static YamlNode Cors(CorsPolicy cors) => new Section
    {
        { "origins", Several(cors.Origins) },
        { "methods", Several(cors.Methods) },
        { "headers", Several(cors.Headers) },
        { "expose", Several(cors.Expose) },
        { "credentials", cors.Credentials },
        { "max_age", Time(cors.MaxAgeMs) },
    }.Shorten("origins");

    private static YamlNode Basic(BasicAuth auth) => new Section
    {
        { "users", auth.Users?.Name ?? "" },
        { "realm", auth.Realm },
        { "user_header", auth.UserHeader },
        { "keep_header", auth.KeepHeader },
    }.Shorten("users");

    private static YamlNode Forward(ForwardAuth auth) =>
        new Section { { "url", auth.Url }, { "copy_headers", Several(auth.CopyHeaders) } }.Shorten("url");

    private static YamlNode Hsts(HstsPolicy hsts) => new Section
    {
        { "max_age", If(hsts.MaxAgeMs != YearMs, TimeOrZero(hsts.MaxAgeMs)) },
        { "subdomains", hsts.Subdomains },
        { "preload", hsts.Preload },
    }.OrTrue;

    private static YamlNode Sticky(StickyCookie cookie) => new Section
    {
        { "cookie", cookie.Name }, { "max_age", Time(cookie.MaxAgeMs) }, { "same_site", cookie.SameSite },
    }.OrTrue;
}

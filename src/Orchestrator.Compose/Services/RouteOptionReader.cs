using Google.Protobuf.Collections;
using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Routes;

namespace Orchestrator.Compose.Services;

/// <summary>Reads the options of a route. <see cref="OptionRules"/> has the rules for their values.</summary>
internal static class RouteOptionReader
{
    private const long YearMs = 365 * 86_400_000L;

    private static readonly string[] s_protections = ["allow", "basic_auth", "forward_auth"];

    private static readonly Keys<RateLimit> s_rate = new("rate_limit")
    {
        { "requests", (f, r) => r.Requests = f.Integer(1, OptionRules.RateMax) ?? 1 },
        { "per", (f, r) => r.PerMs = ValueReaders.Duration(f) ?? 1 },
        { "burst", (f, r) => r.Burst = f.Integer(1, OptionRules.RateMax) ?? 1 },
    };

    private static readonly Keys<RouteRedirect> s_redirect = new("redirect")
    {
        { "to", (f, r) => r.Url.To = Text(f) },
        { "pattern", (f, r) => r.Url.Pattern = Text(f) },
        { "permanent", (f, r) => r.Permanent = f.Flag() ?? false },
    };

    private static readonly Keys<Replacement> s_rewrite = new("rewrite")
    {
        { "to", (f, r) => r.To = Text(f) },
        { "pattern", (f, r) => r.Pattern = Text(f) },
    };

    private static readonly Keys<CorsPolicy> s_cors = new("cors")
    {
        { "origins", (f, c) => c.Origins.Add(Texts(f)) },
        { "methods", (f, c) => c.Methods.Add(Texts(f)) },
        { "headers", (f, c) => c.Headers.Add(Texts(f)) },
        { "expose", (f, c) => c.Expose.Add(Texts(f)) },
        { "credentials", (f, c) => c.Credentials = f.Flag() ?? false },
        { "max_age", (f, c) => c.MaxAgeMs = ValueReaders.Duration(f) ?? 0 },
    };

    private static readonly Keys<BasicAuth> s_basic = new("basic_auth")
    {
        { "users", (f, a) => a.Users = ReadSecret(f) },
        { "realm", (f, a) => a.Realm = Text(f) },
        { "user_header", (f, a) => a.UserHeader = Text(f) },
        { "keep_header", (f, a) => a.KeepHeader = f.Flag() ?? false },
    };

    private static readonly Keys<ForwardAuth> s_forward = new("forward_auth")
    {
        { "url", (f, a) => a.Url = Text(f) },
        { "copy_headers", (f, a) => a.CopyHeaders.Add(Texts(f)) },
    };

    private static readonly Keys<HstsPolicy> s_hsts = new("hsts")
    {
        { "max_age", (f, h) => h.MaxAgeMs = ValueReaders.Duration(f) ?? 0 },
        { "subdomains", (f, h) => h.Subdomains = f.Flag() ?? false },
        { "preload", (f, h) => h.Preload = f.Flag() ?? false },
    };

    private static readonly Keys<StickyCookie> s_sticky = new("sticky")
    {
        { "cookie", (f, s) => s.Name = Text(f) },
        { "max_age", (f, s) => s.MaxAgeMs = ValueReaders.Duration(f) ?? 0 },
        { "same_site", (f, s) => s.SameSite = Text(f).ToLowerInvariant() },
    };

    private static readonly Keys<BackendTls> s_tls = new("backend_tls")
    {
        { "ca", (f, t) => t.Ca = ReadSecret(f), true },
        { "name", (f, t) => t.Name = Text(f) },
    };

    private static readonly Dictionary<string, Action<Field, RouteOptions>> s_options = new()
    {
        ["match"] = (f, o) => o.Match = Choose<PathMatch>(f, "segments", "prefix", "exact"),
        ["allow"] = (f, o) => o.Allow.Add(Texts(f)),
        ["rate_limit"] = (f, o) => o.RateLimit = s_rate.ReadShort(f, new() { PerMs = 1000 }, "requests"),
        ["redirect"] = (f, o) => o.Redirect = s_redirect.ReadShort(f, new() { Url = new() }, "to"),
        ["cors"] = (f, o) => o.Cors = s_cors.ReadShort(f, new(), "origins"),
        ["max_body"] = (f, o) => o.MaxBodyBytes = ValueReaders.Bytes(f) ?? 0,
        ["basic_auth"] = (f, o) => o.BasicAuth = s_basic.ReadShort(f, new(), "users"),
        ["forward_auth"] = (f, o) => o.ForwardAuth = s_forward.ReadShort(f, new(), "url"),
        ["strip_prefix"] = (f, o) => o.StripPrefix.Add(Texts(f)),
        ["rewrite"] = (f, o) => o.Rewrite = s_rewrite.ReadShort(f, new(), "to"),
        ["add_prefix"] = (f, o) => o.AddPrefix = Text(f),
        ["request_headers"] = (f, o) => ReadHeaders(f, o.RequestHeaders),
        ["response_headers"] = (f, o) => ReadHeaders(f, o.ResponseHeaders),
        ["hsts"] = (f, o) => o.Hsts = ReadSwitch(f, s_hsts, new() { MaxAgeMs = YearMs }),
        ["compress"] = (f, o) => o.Compress = f.Flag() ?? false,
        ["sticky"] = (f, o) => o.Sticky = ReadSwitch(f, s_sticky, new()),
        ["scheme"] = (f, o) => o.Scheme = Choose<BackendScheme>(f, "http", "https", "h2c"),
        ["backend_tls"] = (f, o) => s_tls.Read(f, o.BackendTls = new()),
        ["error_page"] = (f, o) => o.ErrorPage = new RouteSecret { Name = Text(f), IsConfig = true },
    };

    public static IReadOnlyDictionary<string, Action<Field, HttpRoute>> Keys => s_options.ToDictionary(
        option => option.Key,
        option => (Action<Field, HttpRoute>)((entry, route) => option.Value(entry, route.Options ??= new())));

    public static void Finish(Field item, HttpRoute route)
    {
        // Elsewhere an empty value counts as not written. Here an unset variable would then make the service public.
        foreach (var field in s_protections.Select(item.Find).OfType<Field>())
            if (field.IsNull || (field.IsList && !field.Items().Any()))
                field.RefuseKey("is empty; write a value, or leave the key out to admit everybody");
        if (route.Options?.RateLimit is { Burst: 0 } limit)
            limit.Burst = Math.Max(1, limit.Requests);
        if (new RouteOptions().Equals(route.Options))
            route.Options = null;
        foreach (var error in OptionRules.Check(route.Options))
            item.Nearest(error.Key).Refuse(error.Message);
    }

    private static string Text(Field field) => field.Written("text") ?? "";

    private static IEnumerable<string> Texts(Field field) => field.OneOrMany().Select(Text);

    private static T Choose<T>(Field field, params string[] words) where T : struct, Enum =>
        Enum.Parse<T>(field.OneOf(words) ?? words[0], ignoreCase: true);

    private static RouteSecret ReadSecret(Field field)
    {
        // The message leaves the value out, because somebody may have written a password here.
        var name = field.Written("the name of a secret");
        if (name is not null && !Model.Secrets.SecretRules.IsName(name))
            field.Refuse("expected the name of a secret of this file");
        return new() { Name = name ?? "" };
    }

    private static void ReadHeaders(Field field, MapField<string, string> headers)
    {
        foreach (var entry in field.Entries("a mapping (Name: value)"))
            headers[entry.Key] = entry.IsNull ? "" : Text(entry);
    }

    private static T? ReadSwitch<T>(Field field, Keys<T> keys, T value) where T : class
    {
        if (!field.IsMapping)
            return field.Flag() == true ? value : null;
        keys.Read(field, value);
        return value;
    }
}

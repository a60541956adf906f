using System.Text.RegularExpressions;
using Google.Protobuf.Collections;
using Orchestrator.Model.Specs;
using Errors = System.Collections.Generic.IEnumerable<Orchestrator.Model.Routes.OptionError>;

namespace Orchestrator.Model.Routes;

/// <summary>Checks the options of a route. The log is applied without these checks, because another version of .NET
/// may accept other patterns and URLs.</summary>
public static partial class OptionRules
{
    public const int RateMax = 1_000_000;

    private const int ItemsMax = 200, TextMax = 8192, PatternMax = 1024, DayMs = 86_400_000;
    private const string APath = "a path that begins with /, without ?, # and dot segments";
    private const string AHeader = "the name of a header, except those for the connection and the length of the body";

    private static readonly string[] s_reserved =
        ["connection", "content-length", "transfer-encoding", "upgrade", "keep-alive", "te", "proxy-connection"];

    public static Errors Check(RouteOptions? options) => options is null ? [] :
    [
        .. Each("allow", options.Allow, IsNetwork, "an address or a subnet, such as 10.0.0.0/8"),
        .. Each("strip_prefix", options.StripPrefix, IsPath, APath),
        .. Optional("add_prefix", options.AddPrefix, IsPath, APath),
        .. Headers("request_headers", options.RequestHeaders), .. Headers("response_headers", options.ResponseHeaders),
        .. Check(options.RateLimit), .. Check(options.Redirect), .. Check(options.Cors), .. Check(options.BasicAuth),
        .. Check(options.ForwardAuth), .. CheckRewrite(options.Rewrite), .. Check(options.Sticky),
        .. Require("max_body", options.MaxBodyBytes >= 0, "a size"),
        .. Require("match", Enum.IsDefined(options.Match), "segments, prefix or exact"),
        .. Require("scheme", Enum.IsDefined(options.Scheme), "http, https or h2c"),
        .. Require(
            "backend_tls", options.BackendTls is null || options.Scheme == BackendScheme.Https, "`scheme: https`, too"),
        .. Optional(
            "backend_tls/name", options.BackendTls?.Name ?? "", n => Uri.CheckHostName(n) != UriHostNameType.Unknown,
            "a host name"),
    ];

    private static Errors Check(RateLimit? limit) => limit is null ? [] :
    [
        .. Require("rate_limit/requests", limit.Requests is > 0 and <= RateMax, $"1 to {RateMax} `requests`"),
        .. Require("rate_limit/burst", limit.Burst is > 0 and <= RateMax, $"a `burst` of 1 to {RateMax}"),
        .. Text("rate_limit/per", Amount.Seconds(limit.PerMs), _ => limit.PerMs is > 0 and <= DayMs, "1ms to 24h"),
    ];

    private static Errors Check(RouteRedirect? redirect) => redirect switch
    {
        null => [],
        { Url: { Pattern.Length: > 0 } url } => Check("redirect", url),
        _ => Text(
            "redirect/to", redirect.Url?.To ?? "", to => IsUrl(to) && !to.AsSpan().ContainsAny('?', '#'),
            "a URL without a query, such as https://www.example.com"),
    };

    private static Errors CheckRewrite(Replacement? rule) =>
        rule is null ? [] : rule.Pattern.Length > 0 && !rule.To.AsSpan().ContainsAny('?', '#') ? Check("rewrite", rule)
        : Text("rewrite/to", rule.To, IsPath, APath);

    private static Errors Check(string key, Replacement rule) =>
    [
        .. Text(
            $"{key}/pattern", rule.Pattern,
            text => text.Length <= PatternMax && RoutePattern.Create(rule) is not null,
            $"a regular expression of up to {PatternMax} characters, without lookarounds, backreferences and POSIX "
            + "classes"),
        .. Text($"{key}/to", rule.To, to => to.Length <= PatternMax && IsVisible(to), "`to` in ASCII, without spaces"),
    ];

    private static Errors Check(CorsPolicy? cors) => cors is null ? [] :
    [
        .. Require("cors", cors.Origins.Count > 0, "`origins`"),
        .. Each("cors/origins", cors.Origins, Origin().IsMatch, "* or an origin such as https://app.example.com"),
        .. Each("cors/methods", cors.Methods, Token().IsMatch, "a method such as PUT"),
        .. Each("cors/headers", cors.Headers, Token().IsMatch, "the name of a header"),
        .. Each("cors/expose", cors.Expose, Token().IsMatch, "the name of a header"),
    ];

    private static Errors Check(BasicAuth? auth) => auth is null ? [] :
    [
        .. Require("basic_auth", auth.Users is { Name.Length: > 0 }, "`users`, the name of a secret"),
        .. Optional(
            "basic_auth/realm", auth.Realm, realm => IsLine(realm) && !realm.AsSpan().ContainsAny('"', '\\'),
            "one line without quotes and backslashes"),
        .. Optional("basic_auth/user_header", auth.UserHeader, IsIdentityHeader, AHeader),
    ];

    private static Errors Check(ForwardAuth? auth) => auth is null ? [] :
    [
        .. Text("forward_auth/url", auth.Url, IsUrl, "a URL without a password, such as http://auth:9091/verify")
            .Select(error => auth.Url.AsSpan().ContainsAny('@', '?') ? error with { Value = null } : error),
        .. Each("forward_auth/copy_headers", auth.CopyHeaders, IsIdentityHeader, AHeader),
    ];

    private static Errors Check(StickyCookie? cookie) => cookie is null ? [] :
    [
        .. Optional("sticky/cookie", cookie.Name, Token().IsMatch, "the name of a cookie"),
        .. Optional("sticky/same_site", cookie.SameSite, s => s is "lax" or "strict" or "none", "lax, strict or none"),
    ];

    private static Errors Headers(string key, MapField<string, string> headers) =>
    [
        .. Require(key, headers.Count <= ItemsMax, $"at most {ItemsMax} headers"),
        .. headers.Keys.SelectMany(name => Text($"{key}/{name}", name, IsHeader, AHeader)),
        .. headers.SelectMany(h => Require(
            $"{key}/{h.Key}", IsLine(h.Value), $"up to {TextMax} characters, without line breaks and control codes")),
        .. headers.SelectMany(h => Require($"{key}/{h.Key}", !IsHost(h.Key) || h.Value.Length > 0, "a host")),
    ];

    private static Errors Each(string key, RepeatedField<string> items, Func<string, bool> isGood, string expected) =>
        items.Count > ItemsMax ? Require(key, false, $"at most {ItemsMax} items")
            : items.SelectMany((item, index) => Text($"{key}/{index}", item, isGood, expected));

    private static Errors Optional(string key, string value, Func<string, bool> isGood, string expected) =>
        value.Length == 0 ? [] : Text(key, value, isGood, expected);

    private static Errors Text(string key, string value, Func<string, bool> isGood, string expected) =>
        value.Length <= TextMax && isGood(value) ? [] : [new(key, value, expected)];

    private static Errors Require(string key, bool holds, string expected) => holds ? [] : [new(key, null, expected)];

    private static bool IsLine(string text) => text.Length <= TextMax && !text.Any(c => char.IsControl(c) && c != '\t');

    private static bool IsVisible(string text) => text.Length > 0 && !text.AsSpan().ContainsAnyExceptInRange('!', '~');

    private static bool IsHost(string header) => header.Equals("host", StringComparison.OrdinalIgnoreCase);

    // Nodes treat an underscore in a name as a hyphen.
    private static bool IsHeader(string name) =>
        Token().IsMatch(name) && !s_reserved.Contains(name.Replace('_', '-'), StringComparer.OrdinalIgnoreCase);

    private static bool IsIdentityHeader(string name) => IsHeader(name) && !IsHost(name);

    private static bool IsPath(string text) => IsVisible(text) && text[0] == '/'
        && !text.AsSpan().ContainsAny('?', '#') && !text.Split('/').Any(part => part is "." or "..");

    private static bool IsUrl(string text) => IsVisible(text) && Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", UserInfo: "" };

    private static bool IsNetwork(string text) => Ipv4Network().IsMatch(text)
        || (Ipv6Network().IsMatch(text) && Ipv6Subnet.ParseAddress(text.Split('/')[0]) is not null);

    [GeneratedRegex(@"^((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])(\.(?=[0-9])|(?=/|\z))){4}(/(3[0-2]|[12]?[0-9]))?\z")]
    private static partial Regex Ipv4Network();

    [GeneratedRegex(@"^[0-9a-fA-F:]+(/(12[0-8]|(1[01]|[1-9])?[0-9]))?\z")]
    private static partial Regex Ipv6Network();

    [GeneratedRegex(@"^[-!#$%&'*+.^_`|~0-9A-Za-z]+\z")]
    private static partial Regex Token();

    [GeneratedRegex(@"^(\*|[a-z][-+.a-z0-9]*://[-.:_\[\]0-9A-Za-z]+)\z")]
    private static partial Regex Origin();
}

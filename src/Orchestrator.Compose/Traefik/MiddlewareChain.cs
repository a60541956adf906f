namespace Orchestrator.Compose.Traefik;

/// <summary>Translates the middlewares of a router into options, whose order is fixed.</summary>
internal sealed class MiddlewareChain(IReadOnlyList<LabelGroup> defined, RouteText route, bool isTls)
{
    private const int LengthMax = 50;
    private const string SecretDirectory = "/run/secrets/";

    // These middlewares read or change the path, so another order would change their meaning.
    private static readonly Dictionary<string, int> s_order = new()
    {
        ["redirectregex"] = 0, ["forwardauth"] = 0, ["stripprefix"] = 1, ["replacepath"] = 2, ["replacepathregex"] = 2,
        ["addprefix"] = 3,
    };

    private static readonly Dictionary<string, Action<LabelGroup, RouteText>> s_simple = new()
    {
        ["ipallowlist"] = (labels, route) => route.SetList("allow", labels.Require("sourceRange")),
        ["ipwhitelist"] = (labels, route) => route.SetList("allow", labels.Require("sourceRange")),
        ["ratelimit"] = TranslateRate,
        ["redirectregex"] = (labels, route) => TranslatePattern("redirect", labels, route),
        ["buffering"] = TranslateBuffering,
        ["forwardauth"] = TranslateForwardAuth,
        ["stripprefix"] = (labels, route) => route.SetList("strip_prefix", labels.Require("prefixes")),
        ["replacepath"] = (labels, route) => route.Set("rewrite/to", labels.Require("path")),
        ["replacepathregex"] = (labels, route) => TranslatePattern("rewrite", labels, route),
        ["addprefix"] = (labels, route) => route.Set("add_prefix", labels.Require("prefix")),
        ["headers"] = HeaderLabels.Translate,
        ["compress"] = (labels, route) => route.SetIf("compress", labels.Take("")),
    };

    private readonly List<string> _kinds = [];

    /// <summary>The middleware that sends each request of this router to HTTPS, or null.</summary>
    public Label? ToHttps { get; private set; }

    /// <summary>The name and content of a secret for the users that a label lists.</summary>
    public (string Name, string Content)? Users { get; private set; }

    public void Add(Label? list)
    {
        foreach (var name in list?.Items ?? [])
        {
            var middleware = LabelGroup.Find(defined, "middleware", name, list!);
            if (middleware.TakeGroups("") is not [var kind])
                throw middleware.First.Refuse($"the middleware \"{name}\" has several kinds");
            var labels = new LabelGroup($"{middleware.Name}.{kind.Name}", kind.All);
            CheckOrder(kind.Name.ToLowerInvariant(), labels);
            Translate(kind.Name.ToLowerInvariant(), labels);
            labels.IgnoreIf("forceSlash", "false");
            labels.IgnoreIf("sslRedirect", isTls ? "true" : "false");
            labels.RefuseRest();
        }
    }

    private void CheckOrder(string kind, LabelGroup labels)
    {
        if (_kinds.Count == LengthMax)
            throw labels.First.Refuse($"a chain of more than {LengthMax} middlewares is not supported");
        if (kind is not ("headers" or "chain" or "compress" or "redirectscheme") && _kinds.Contains(kind))
            throw labels.First.Refuse($"{labels.Name} is not supported after another {kind}");
        if (s_order.TryGetValue(kind, out var place)
            && _kinds.Find(k => s_order.GetValueOrDefault(k) > place) is { } later)
            throw labels.First.Refuse($"{labels.Name} is not supported after {later}; name it before");
        if (kind == "forwardauth" && route.Keys.Any(IsCustomRequestHeader))
            throw labels.First.Refuse($"{labels.Name} is not supported after customRequestHeaders; name it before");
        _kinds.Add(kind);
    }

    private static bool IsCustomRequestHeader(string key) =>
        key.StartsWith("request_headers/", StringComparison.Ordinal)
        && !key.EndsWith("/X-Forwarded-Proto", StringComparison.OrdinalIgnoreCase);

    private void Translate(string kind, LabelGroup labels)
    {
        if (s_simple.TryGetValue(kind, out var translate))
            translate(labels, route);
        else if (kind == "chain")
            Add(labels.Require("middlewares"));
        else if (kind == "basicauth")
            TranslateBasicAuth(labels);
        else if (kind == "redirectscheme")
            TranslateScheme(labels);
        else
            throw labels.First.Refuse($"the middleware {labels.Name} is not supported");
    }

    private void TranslateScheme(LabelGroup labels)
    {
        var (scheme, permanent) = (labels.Require("scheme"), labels.Take("permanent"));
        labels.IgnoreIf("port", "443");
        if (scheme.Value != "https")
            throw scheme.Refuse($"{labels.Name} is supported only with the scheme https");
        if (isTls)
            return;
        ToHttps = scheme;
        route.Set("redirect/pattern", scheme, @"^http://([^/]*?)(:\d+)?/");
        route.Set("redirect/to", scheme, "https://$1/");
        route.SetIf("redirect/permanent", permanent);
    }

    private void TranslateBasicAuth(LabelGroup labels)
    {
        if (labels.Take("usersFile") is { } file)
        {
            route.Set("basic_auth/users", file, file.Value.StartsWith(SecretDirectory, StringComparison.Ordinal)
                ? file.Value[SecretDirectory.Length..]
                : throw file.Refuse($"{labels.Name}.usersFile is supported only below {SecretDirectory}"));
        }
        else
        {
            var users = labels.Require("users");
            Users = ($"traefik.{labels.Name.ToLowerInvariant()}", string.Join('\n', users.Items));
            route.Set("basic_auth/users", users, Users.Value.Name);
        }
        route.Set("basic_auth/realm", labels.Take("realm"));
        route.Set("basic_auth/user_header", labels.Take("headerField"));
        if (labels.Take("removeHeader") is not { IsTrue: true })
            route.Set("basic_auth/keep_header", labels.First, "true");
    }

    private static void TranslateRate(LabelGroup labels, RouteText route)
    {
        var (average, period, burst) = (labels.Take("average"), labels.Take("period"), labels.Take("burst"));
        if (average is null or { Value: "0" })
            return;
        route.Set("rate_limit/requests", average);
        route.Set("rate_limit/per", period, period?.Duration);
        route.Set("rate_limit/burst", burst ?? average, burst is null or { Value: "0" } ? "1" : null);
    }

    private static void TranslatePattern(string key, LabelGroup labels, RouteText route)
    {
        route.Set($"{key}/pattern", labels.Require("regex"));
        route.Set($"{key}/to", labels.Require("replacement"));
        route.SetIf($"{key}/permanent", labels.Take("permanent"));
    }

    private static void TranslateBuffering(LabelGroup labels, RouteText route)
    {
        route.Set("max_body", labels.Take("maxRequestBodyBytes"));
        labels.Ignore("memRequestBodyBytes", "memResponseBodyBytes");
    }

    private static void TranslateForwardAuth(LabelGroup labels, RouteText route)
    {
        route.Set("forward_auth/url", labels.Require("address"));
        route.SetList("forward_auth/copy_headers", labels.Take("authResponseHeaders"));
        labels.Ignore("trustForwardHeader", "preserveLocationHeader", "maxResponseBodySize");
    }
}

using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Traefik;

/// <summary>A router of Traefik, translated into items of x-orc-http.</summary>
internal sealed class Router
{
    // Traefik's own configuration gives entry points their addresses. Any other name may stand for a private one.
    private static readonly string[] s_plain = ["web", "http"],
        s_secure = ["websecure", "web-secure", "web-secured", "https"];

    private static readonly string[] s_protections = ["allow", "basic_auth", "forward_auth", "rate_limit", "max_body"];

    private readonly RouteText _options = new();
    private readonly bool _namesEntries;

    /// <exception cref="LabelException">A route would not do the same as the router.</exception>
    public Router(
        LabelGroup labels, LabelledService service, IReadOnlyList<LabelGroup> middlewares,
        IReadOnlyList<string> entriesWithTls)
    {
        (Name, Service, Rule) = (labels.Name, service, labels.Require("rule"));
        Terms = new RuleParser(Rule).Parse();
        Priority = labels.Take("priority") is not { Value: not "0" } priority ? null
            : long.TryParse(priority.Value, out var number) ? number
            : throw priority.Refuse($"its priority is \"{priority.Value}\"; expected a number");
        var entries = labels.Take("entryPoints");
        (IsTls, _namesEntries) = (HasSecureEntry(entries) | HasTlsLabels(labels), entries is not null);
        // A router that names no entry point uses all of them.
        IsTls |= entriesWithTls.Any(name => entries?.Items.Contains(name, StringComparer.OrdinalIgnoreCase) ?? true);
        _options.Set("tls", IsTls ? Rule : null, "auto");
        Chain = new MiddlewareChain(middlewares, _options, IsTls);
        Chain.Add(labels.Take("middlewares"));
        // A router that only redirects gets no port, because it usually has no protection.
        if (Chain.ToHttps is null)
            service.TranslateBalancer(labels, _options);
        labels.Ignore("service", "ruleSyntax");
        labels.RefuseRest();
    }

    public string Name { get; }

    public LabelledService Service { get; }

    public Label Rule { get; }

    public List<RuleTerm> Terms { get; }

    /// <summary>Null if the router has Traefik's default, which is the length of its rule.</summary>
    public long? Priority { get; }

    public bool IsTls { get; }

    public MiddlewareChain Chain { get; }

    /// <summary>Leaves out what the routes with TLS do by themselves, which redirect requests without TLS.</summary>
    /// <returns>False if Traefik might apply a protection to requests with TLS that is now left out.</returns>
    public bool TryYieldTo(IReadOnlyList<RuleTerm> secure) =>
        IsTls || Terms.RemoveAll(term => secure.Any(other => IsServedBy(term, other))) == 0 || _namesEntries
        || !_options.Keys.Any(key => s_protections.Contains(key.Split('/')[0]));

    public IEnumerable<YamlMapping> ToItems() =>
        from term in Terms
        group RouteText.Scalar(Rule, term.Host ?? "*") by (term.Path, term.IsExact) into hosts
        select new YamlMapping(At,
        [
            new("host", At, hosts.Count() == 1 ? hosts.First() : new YamlSequence(At, [.. hosts])),
            .. PathEntries(hosts.Key.Path, hosts.Key.IsExact),
            .. _options.ToEntries().OrderBy(entry => entry.Key != "port"),
        ]);

    private Position At => Rule.Field.Node.At;

    private bool IsServedBy(RuleTerm term, RuleTerm secure) =>
        Chain.ToHttps is null ? secure == term : term.Host is null || term.Host == secure.Host;

    private YamlEntry[] PathEntries(string? path, bool isExact) => path is null ? [] :
    [
        new("path", At, RouteText.Scalar(Rule, path)),
        new("match", At, RouteText.Scalar(Rule, isExact ? "exact" : "prefix")),
    ];

    private static bool HasSecureEntry(Label? entries)
    {
        var names = entries?.Items ?? [];
        return names.Except([.. s_plain, .. s_secure], StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } other
            ? throw entries!.Refuse(
                $"the entry point \"{other}\" may be private, but routes are public; write web or websecure")
            : names.Intersect(s_secure, StringComparer.OrdinalIgnoreCase).Any();
    }

    private static bool HasTlsLabels(LabelGroup labels)
    {
        var hasDetails = labels.All.Any(l => l.Key.StartsWith("tls.", StringComparison.OrdinalIgnoreCase));
        labels.Ignore("tls.certResolver");
        labels.TakeBelow("tls.domains[");
        return labels.Take("tls") is { Value: "" } or { IsTrue: true } || hasDetails;
    }
}

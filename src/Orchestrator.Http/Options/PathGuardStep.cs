using System.Text;
using Orchestrator.Http.Proxy;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Http.Options;

/// <summary>Refuses a path that the replica could take for that of a protected route. All routes of a host with such a
/// route have this step, because the public ones may lead to the same program.</summary>
/// <param name="table">All routes.</param>
/// <param name="own">The route that has this step.</param>
/// <param name="siblings">The protected routes to the same port of the same service.</param>
internal sealed class PathGuardStep(RouteTable<HttpBackend> table, HttpRoute own, HttpRoute[] siblings) : RouteStep
{
    public static readonly OwnAnswer Refusal = OwnAnswer.Because(400, "the path can be understood in several ways");

    private readonly HttpRoute[]? _rivals = own.Host[0] == '*' ? null : RivalsAt(table, own.Host, own);
    private volatile HostRivals? _last;

    public override ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits)
    {
        var raw = Encoding.Latin1.GetString(request.RawPath);
        if (LoosePath.Read(raw) is not { } loose || !own.Covers(raw))
            return new(Refusal);
        var rivals = _rivals ?? RivalsAt(request.Host.TrimEnd('.'));
        foreach (var rival in rivals)
            if (LoosePath.MayBelongTo(loose, rival))
                return new(Refusal);
        return own.Options is { StripPrefix.Count: > 0 } && siblings.Length > 0 && IsProtectedWhenStripped(raw, rivals)
            ? new(Refusal) : default;
    }

    // The replica gets "/admin" for "/app/admin" and for "/appadmin", as it does from a route that removes nothing.
    private bool IsProtectedWhenStripped(string raw, HttpRoute[] rivals)
    {
        if (own.Options.StripPrefix.FirstOrDefault(p => raw.StartsWith(p, StringComparison.Ordinal)) is not { } prefix)
            return false;
        return LoosePath.Read("/" + raw[prefix.Length..]) is not { } rest
            || rivals.Any(rival => LoosePath.MayBelongTo(prefix.TrimEnd('/') + rest, rival))
            || siblings.Any(other => other.Host == own.Host && other.Path != "/" && !other.ChangesPath()
                && LoosePath.MayBelongTo(own.Options.AddPrefix + rest, other));
    }

    // Only one host is remembered, because clients can invent any number of hosts for a wildcard.
    private HttpRoute[] RivalsAt(ReadOnlySpan<char> host)
    {
        if (_last is { } last && host.SequenceEqual(last.Host))
            return last.Routes;
        var name = host.ToString();
        var routes = RivalsAt(table, name, own);
        _last = new HostRivals(name, routes);
        return routes;
    }

    private static HttpRoute[] RivalsAt(RouteTable<HttpBackend> table, string host, HttpRoute own) =>
        [.. table.RoutesOf(host).TakeWhile(route => route != own).Where(route => route.IsProtected())];

    private sealed record HostRivals(string Host, HttpRoute[] Routes);
}

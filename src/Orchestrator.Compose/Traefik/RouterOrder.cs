using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Traefik;

/// <summary>Traefik prefers the router with the highest priority, but nodes prefer the most specific route.</summary>
internal static class RouterOrder
{
    /// <summary>Finds routers that would lose requests, although they have a protection or a priority.</summary>
    public static IEnumerable<(Router Loser, Router Winner)> Differences(
        IReadOnlyList<(Router Router, HttpRoute Route)> all) =>
        from loser in all
        where loser.Router.Chain.ToHttps is null
        from winner in all
        where PriorityOf(loser.Router) > PriorityOf(winner.Router) && Wins(winner.Route, loser.Route)
        where loser.Route.IsProtected() || (loser.Router.Priority ?? winner.Router.Priority) is not null
        select (loser.Router, winner.Router);

    private static long PriorityOf(Router router) => router.Priority ?? router.Rule.Value.Length;

    private static bool Wins(HttpRoute route, HttpRoute other) => (route.Covers(other.Path) || other.Covers(route.Path))
        && (route.Host == other.Host ? route.Rank() > other.Rank()
            : other.Host[0] == '*' && route.Host.EndsWith(other.Host[1..], StringComparison.Ordinal));
}

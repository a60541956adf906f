using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Calls;

/// <summary>Asks the agent for a level of isolation first, so that no image is pulled or built in vain.</summary>
internal static class IsolationOffer
{
    /// <exception cref="RefusedException">The machine does not offer the level.</exception>
    public static async Task CheckAsync(Session session, Isolation level, CancellationToken cancellation)
    {
        if (level == Isolation.None)
            return;
        var offered = await session.Containers.ListIsolationsAsync(
            new ListIsolationsRequest(), cancellationToken: cancellation);
        if (NodeOffers.FindObstacle(offered.Trials, level) is { } obstacle)
            throw new RefusedException($"this machine does not offer the isolation {level.Word()}: {obstacle}");
    }
}

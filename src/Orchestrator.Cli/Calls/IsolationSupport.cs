using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Calls;

/// <summary>Asks before a request for isolation is sent, because an earlier release would ignore it.</summary>
internal static class IsolationSupport
{
    public static Task CheckServersAsync(
        Session session, IEnumerable<ServiceSpec> services, CancellationToken cancellation) =>
        services.SelectMany(IsolationLevels.KeysOf).FirstOrDefault() is { } key
            ? CheckServersAsync(session, key, cancellation) : Task.CompletedTask;

    public static Task CheckServersAsync(Session session, string feature, CancellationToken cancellation) =>
        CheckLevelAsync(session, FormatLevel.Fourth, feature, cancellation);

    public static async Task CheckLevelAsync(Session session, int level, string feature, CancellationToken cancellation)
    {
        var info = await session.Api.GetClusterInfoAsync(new GetClusterInfoRequest(), cancellationToken: cancellation);
        if (info.FormatLevel < level)
            throw new RefusedException(LevelErrors.TooEarly(feature));
    }

    /// <summary>Servers of this release check the node to which they pass a build.</summary>
    public static Task CheckBuilderAsync(Session session, Isolation level, CancellationToken cancellation) =>
        session.IsRelayed && level != Isolation.None ? CheckServersAsync(session, "isolated builds", cancellation)
            : CheckAgentAsync(session, level, cancellation);

    public static async Task CheckAgentAsync(Session session, Isolation level, CancellationToken cancellation)
    {
        if (level != Isolation.None
            && NodeOffers.FindObstacle(await ListTrialsAsync(session, cancellation), level) is { } obstacle)
            throw new RefusedException($"this machine does not offer the isolation {level.Word()}: {obstacle}");
    }

    private static async Task<IEnumerable<IsolationTrial>> ListTrialsAsync(
        Session session, CancellationToken cancellation)
    {
        try
        {
            var request = new ListIsolationsRequest();
            return (await session.Containers.ListIsolationsAsync(request, cancellationToken: cancellation)).Trials;
        }
        catch (RpcException old) when (old.StatusCode == StatusCode.Unimplemented)
        {
            return [];
        }
    }
}

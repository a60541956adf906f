using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Validation;

namespace Orchestrator.Cli.Calls;

/// <summary>Asks before a request for isolation or secrets is sent that an earlier release would ignore.</summary>
internal static class IsolationSupport
{
    public static async Task CheckServersAsync(Session session, StackSpec spec, CancellationToken cancellation)
    {
        if (spec.Services.SelectMany(IsolationLevels.KeysOf).FirstOrDefault() is { } key)
            await CheckServersAsync(session, key, cancellation);
        if (LevelRules.ListSecretKeys(spec).FirstOrDefault() is { } secretKey)
            await CheckLevelAsync(session, FormatLevel.Seventh, secretKey, cancellation);
    }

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

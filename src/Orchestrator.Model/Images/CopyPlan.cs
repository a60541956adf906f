using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>Chooses the nodes that store each manifest of the cluster's registry. If a node is drained or silent for
/// long, other nodes fetch its manifests. The node may delete a manifest when enough others have it.</summary>
public static class CopyPlan
{
    /// <summary>The silence after which another node fetches the manifests of a node. A restart of a machine takes less
    /// time, so it does not cause copies of all its images, which would load the network.</summary>
    public const long LostAfterMs = 600_000;

    /// <summary>The time for which a node is not asked again after it could not fetch a manifest.</summary>
    public const long RetryAfterMs = 3_600_000;

    private const int OperationsMost = 500;

    /// <summary>Returns the operations that are due, up to a limit for one change. The next round returns the
    /// rest.</summary>
    public static IReadOnlyList<Operation> Next(ClusterState state, long nowMs, long lostAfterMs = LostAfterMs)
    {
        if (state.Registry.Manifests == 0)
            return [];
        var round = new CopyRound(state, nowMs, lostAfterMs);
        return
        [
            .. state.Registry.Repositories.Values.SelectMany(r => r.Manifests.Values).Select(round.Plan)
                .OfType<SetCopies>().Take(OperationsMost).Select(set => new Operation { SetCopies = set }),
        ];
    }
}

using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>Lets a removed service serve on until the other services of its apply are updated.</summary>
internal static class HandoverRound
{
    private const long MaxMs = 600_000;

    public static void Run(Round round, Service service)
    {
        if (FindEndMs(round.State, service) is not { } endMs || round.IsPast(endMs))
            round.Do(new Operation { RemoveService = new RemoveService { ServiceId = service.Id } });
    }

    /// <summary>Returns the time at which the handover ends at the latest, or null if it is over.</summary>
    private static long? FindEndMs(ClusterState state, Service old)
    {
        var replicas = state.ReplicasOf(old.Id).All.Where(replica => replica.IsServing()).ToList();
        var awaited = state.Services.Values.Where(other => other.Stack == old.Stack
            && other is { Removing: false, Stopped: false, Run: null } && other.IsUnderWay()
            && (other.SpecRevision >= old.Handover.Revision || other.IsRollback())).ToList();
        // The new replicas may need its room, and a drain must not wait for it.
        var isInTheWay = awaited.Exists(other => state.ReplicasOf(other.Id).All.Any(replica => replica.HasNoPlace()))
            || replicas.Exists(replica => state.Nodes.GetValueOrDefault(replica.NodeId) is var node
                && (!node.Answers() || node.IsDraining()));
        return replicas.Count > 0 && !isInTheWay && (awaited.Count > 0 || FailedRelease.Find(state, old.Stack) != null)
            ? state.Histories.GetValueOrDefault(old.Stack)?.Applies
                .LastOrDefault(apply => apply.Revision == old.Handover.Revision)?.AtMs + MaxMs : null;
    }
}

using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>Reconciles a service whose constraints no node meets. Its replicas go on as they were, and its rollout
/// waits until a node fits or its deadline has passed.</summary>
internal static class BlockedRound
{
    /// <summary>Returns the service as it runs meanwhile, or null if the usual rules hold.</summary>
    public static Service? FindStandIn(ClusterState state, Service service) =>
        !service.HasNoTraffic() && FormerConstraints.FindModel(state, service) is { } model
            ? StandIns.Like(state, service, model) : null;

    public static void Run(Round round, Service service, Service standIn)
    {
        var asked = AskedSlots.Of(round.State, service);
        var rollout = new RolloutProgress(round, service, asked, [], FormerConstraints.Describe(service.Spec));
        if (rollout.TryRollBack())
            return;
        new ServiceRound(round, standIn, round.State.ReplicasOf(service.Id), isAnotherVersion: true).Run();
        rollout.Report([], waitsFor: null);
    }
}

using Orchestrator.Model.Placement;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Reconciling;

/// <summary>Decides which replicas the cluster may move by its own choice, and makes these moves. The replacement must
/// be able to run beside the replica on another node, and must miss no files there.</summary>
internal static class VoluntaryMoves
{
    /// <returns>True if the move has begun.</returns>
    public static bool TryMove(Round round, MoveProposal move)
    {
        if (!MayMove(round.State, move) || move.FindTarget() is not { } target)
            return false;
        if (move.Stuck is { } stuck)
            round.Shut(stuck, null);
        round.MoveTo(round.State.Services[move.Replica.ServiceId], move.Replica, target);
        if (move.Stuck is null && !move.Replica.IsHealthy())
            round.Shut(move.Replica, null);
        return true;
    }

    public static bool MayMove(ClusterState state, MoveProposal move) =>
        move.Replica is { Desired: DesiredState.DesiredRunning } replica && replica.IsLive()
        && state.Services.GetValueOrDefault(replica.ServiceId) is { } service
        && replica.SpecRevision == service.SpecRevision
        && MayRunTwice(state, service) && !HasData(state, service, replica.Slot)
        && PrimaryPlaces.WaitsFor(state, service, service.Spec) is null
        && !IsBeingReplaced(state, move) && !HasFailedToMove(state, move);

    private static bool MayRunTwice(ClusterState state, Service service) =>
        service is { Run: null, Removing: false, Stopped: false, Spec: var spec }
        && spec is { Mode: ServiceMode.Replicated, Affinity.Count: 0, NetworkMode: not "host" }
        && !spec.IsJob() && !spec.IsFenced() && !spec.Ports.Any(port => port.Mode == PortMode.Host)
        && service.Rollout?.WithoutTraffic.Count is null or 0 && !PreviewNames.IsPreview(service.Stack)
        && state.Stacks.GetValueOrDefault(service.Stack)?.Spec.Services
            .Any(other => other.Affinity.Contains(service.Name)) != true;

    private static bool HasData(ClusterState state, Service service, int slot) =>
        SoleUse.Mounts(service.Spec).Any() || service.Spec.Container?.Mounts.Any(mount => mount.Ephemeral) == true
        || new VolumePlaces(state).Concern(service, service.Spec, slot);

    private static bool IsBeingReplaced(ClusterState state, MoveProposal move) =>
        (move.Replica.Rebalancing && move.Stuck is null) || FindOthers(state, move).Any(other => other.IsLive());

    // A move has no back-off, so it would be repeated without end.
    private static bool HasFailedToMove(ClusterState state, MoveProposal move) => FindOthers(state, move)
        .Any(other => other.CreatedRevision > move.Replica.CreatedRevision && other.CreatedMs >= move.SinceMs);

    private static IEnumerable<Replica> FindOthers(ClusterState state, MoveProposal move) =>
        state.ReplicasOf(move.Replica.ServiceId).Slot(move.Replica.Slot).All
            .Where(other => other.Id != move.Replica.Id && other.Id != move.Stuck?.Id);
}

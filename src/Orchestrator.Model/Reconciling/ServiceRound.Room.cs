using Orchestrator.Model.Placement;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Reconciling;

/// <summary>This part lets the default order give way. If no node has room for a further replica, the update goes on as
/// with stop-first. A written start-first waits for room instead.</summary>
internal sealed partial class ServiceRound
{
    private bool OrderGivesWay => service.PolicyOfRollout().IsDefault(DefaultKeys.Order);

    // An author learns of stop-first from a failed update, so the version before that one still lacks the key.
    private bool ReturnsFromStopFirst => OrderGivesWay && service.IsUnderWay()
        && service.History is [.., { Spec.Update: { Order: RolloutOrder.StopFirst, IsUnwritten: false } } left]
        && (service.IsRollback() || left.WasUndone());

    // The default share is meant for replicas that keep serving, so it does not count for those that stop first.
    private int StopsAtOnce => service.PolicyOfRollout().IsDefault(DefaultKeys.Parallelism) ? 1 : _rollout.Parallelism;

    private bool LacksRoomBeside(SlotView view, Replica old) => OrderGivesWay && !IsStopFirst(view)
        && (_views.Exists(IsAwaitingRoom) || !Exchanges.TakeRoomBeside(ImagineSuccessor(view), old));

    private Wanted ImagineSuccessor(SlotView view)
    {
        var next = new Replica
        {
            ServiceId = service.Id, Slot = view.Number, SpecRevision = service.SpecRevision, Spec = service.Spec,
        };
        return WantedOf(view, next, isNew: true, []);
    }

    // The room that looks free now may belong to such a slot.
    private bool IsAwaitingRoom(SlotView view) => !_rollout.IsTroubled(view)
        && (view.Up.Exists(replica => !replica.IsPlaced()) || (view.Up.Count == 0 && view.Going.Count > 0));

    /// <summary>Handles a successor whose room another service has taken at the same moment.</summary>
    /// <returns>False if the successor goes on waiting beside the old replica.</returns>
    private bool TryStopFirstInstead(SlotView view, Replica next)
    {
        if (!OrderGivesWay || !next.HasNoPlace() || !IsCurrent(next) || view.Up.Exists(_moves.MustLeave)
            || view.Up.Find(replica => !IsCurrent(replica) && replica.IsHealthy()) is not { } old
            || _rollout.HoldsBack(view) || _views.Exists(other => other != view && IsChanging(other)))
            return false;
        // The replica's message is from an earlier round, and its cause may be gone.
        if (Exchanges.TakeRoomBeside(WantedOf(view, next, isNew: false, []), old))
            return false;
        view.Shut(next);
        view.IsGood = true;
        StopFirst(view, old);
        return true;
    }

    private bool IsChanging(SlotView view) => view.Successor is not null || view.Going.Count > 0
        || view.Up.Exists(replica => IsCurrent(replica) && !replica.IsServing() && !replica.HasNoPlace());

    // The exchange of such a slot keeps its old replica alive, and must see it in order to stop it.
    private bool MayStopFirstInstead(SlotView view) => OrderGivesWay
        && view.Up.Exists(replica => IsCurrent(replica) && (replica.IsPreparing() || replica.HasNoPlace()));
}

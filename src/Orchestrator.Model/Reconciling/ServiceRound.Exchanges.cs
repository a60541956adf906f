using Orchestrator.Model.Placement;

namespace Orchestrator.Model.Reconciling;

/// <summary>This part implements stop-first updates. The old replica of a slot, such as web.1, stops only when a node
/// has pulled the image for the next one.</summary>
internal sealed partial class ServiceRound
{
    private Exchanges? _exchanges;

    private Exchanges Exchanges => _exchanges ??= new(round);

    private bool IsStopFirst(SlotView view) => !view.Up.TrueForAll(MayStartBeside) || RunsAlone(view);

    /// <summary>Returns whether the old replica stays until a node has the image for the next one. Replicas of jobs do
    /// not stay, because they may end at any time. Nor does a replica whose slot has another one that serves.</summary>
    private bool StaysForImage(SlotView view, Replica old) => service.Run is null && service.Spec.Job is null
        && !view.Up.Exists(r => r != old && r.IsServing())
        && (old.State() == ReplicaState.Running || view.Ended.LastOrDefault(r => r.SpecRevision != old.SpecRevision)?.LacksImage() == true);

    /// <summary>Handles a slot whose next replica waits for its image, or for the end of the old one.</summary>
    private void VisitExchange(SlotView view, Replica next)
    {
        var old = view.Up.Find(r => r != next);
        view.IsGood = old?.IsHealthy() == true;
        if (old is null && view.Going.Count == 0)
            Follow(view, next);
        else if (old is null)
            Exchanges.Keep(WantedOf(view, next, isNew: false, []), view.Going[^1]);
        else if (!IsCurrent(old) && IsCurrent(next) && LacksTurn(view, old))
            view.Shut(next);
        else
            Exchange(view, next, old, isNew: false);
    }

    // An exchange needs no turn while the old replica does not serve. If that changes, the slot must queue for one.
    private bool LacksTurn(SlotView view, Replica old) => old.IsServing() && !_moves.MustLeave(old)
        && !_rollout.IsTroubled(view) && _views.Count(IsBetweenReplicas) >= _rollout.Parallelism;

    private void Exchange(SlotView view, Replica next, Replica old, bool isNew)
    {
        PullThenStop(view, next, old, isNew);
        // The old replica may have ended by itself while the next one waited for its image. Then the cluster has
        // created it again, so that the slot serves meanwhile. This new copy has no node yet, so it is placed here.
        if (!old.IsPlaced() && view.Up.Contains(old) && view.Going.Count == 0)
            Start(WantedOf(view, old, isNew: false, []));
    }

    /// <summary>Lets a node pull the image of the next replica, and then stops the old replica.</summary>
    private void PullThenStop(SlotView view, Replica next, Replica old, bool isNew)
    {
        var wanted = WantedOf(view, next, isNew, []);
        if (IsBackingOff(wanted))
            return;
        if (next.Preparation is { Done: true } && wanted.IsFirstStart && _waitsFor is not null && !service.IsRollback())
        {
            round.Explain(next, _waitsFor);
            return;
        }
        var mustLeave = _moves.MustLeave(old);
        var mayStop = !mustLeave
            || ((!view.IsGood || !IsAnotherMoving(view, isPulled: true)) && round.MayGo(service, old));
        if (!mayStop && next.Preparation is { Done: true })
        {
            Exchanges.Keep(wanted, old);
            return;
        }
        var step = Exchanges.Next(wanted, old.IsPlaced() ? old : null);
        if (step == ExchangeStep.Stop && mayStop)
            view.Shut(old);
        // A replica on a drained node is stopped even if no other node can take it, because the node must become empty.
        else if (step == ExchangeStep.NoPlace && mustLeave && mayStop && round.IsDrained(old))
            view.Shut(old, Explanation.NoOtherPlace);
        if (step == ExchangeStep.Stop && !old.IsPlaced() && view.Going.Count == 0)
            Start(wanted);
    }

    private bool IsBetweenReplicas(SlotView view) => view.Going.Count + view.Up.Count > 0
        && !view.Up.Exists(r => r.IsHealthy()) && !_rollout.IsTroubled(view) && !service.HasWorked(view.All);

    /// <summary>Starts the next replica of the slot, because none runs any more. If the old replica ended by itself
    /// before the image of the next one was there, the old one is started again first.</summary>
    private void Follow(SlotView view, Replica next)
    {
        var last = LastToRun(view);
        if (last is not null && last.SpecRevision == next.SpecRevision && last.Desired == DesiredState.DesiredRunning && !last.IsLive())
        {
            // The next replica has the same spec, and was only created to move the slot to another node. The old one
            // has ended by itself meanwhile, so the restart policy decides whether the slot gets a new replica at all.
            view.Shut(next);
            Refill(view, null);
        }
        else
            StartOrRestore(view, next, last, isNew: false);
    }

    private void StartOrRestore(SlotView view, Replica next, Replica? last, bool isNew)
    {
        var wanted = WantedOf(view, next, isNew, []);
        // Apply the restart policy to the newest replica of the version, even if its container never started. Otherwise
        // failed starts would not count, and the delay before the next attempt would not grow.
        var attempt = view.Ended.LastOrDefault(r => r.SpecRevision == last?.SpecRevision);
        var again = attempt is null ? null : RestartRule.After(attempt, service.Spec.Restart);
        if (again?.Restart == true && WasStoppedSince(view, attempt!))
            again = RestartDecision.AtOnce(0);
        if (next.Preparation?.Done != true && again?.Restart == true && ComesBack(view, last!, next)
            && (IsBackingOff(wanted) || Exchanges.Next(wanted, null) != ExchangeStep.Stop))
            Start(WantedOf(view, Made(view, again, last), isNew: true, []));
        else
            Start(wanted);
    }

    /// <summary>Returns whether the cluster has stopped a later replica of the slot. Because that one did not fail,
    /// failures before it no longer count.</summary>
    private static bool WasStoppedSince(SlotView view, Replica attempt) =>
        view.Ended.LastOrDefault(r => r.Preparation is null) is { Desired: DesiredState.DesiredShutdown } last
        && last.State() != ReplicaState.Orphaned && last.CreatedRevision > attempt.CreatedRevision;

    private static Replica? LastToRun(SlotView view) => view.Ended.LastOrDefault(r => r.RunningMs > 0);

    private bool IsBackingOff(Wanted wanted)
    {
        if (wanted.Replica.NotBeforeMs <= round.NowMs)
            return false;
        wanted.Replica.Preparation ??= new();
        Start(wanted);
        return true;
    }

    /// <summary>Returns whether the last replica, which has ended, must run again until the image of the next one is
    /// there. Otherwise the slot would not serve meanwhile. The last one must have another version, and the cluster
    /// must not have stopped it. A slot with an elder, or whose work is done, needs none.</summary>
    private bool ComesBack(SlotView view, Replica last, Replica next) =>
        last.SpecRevision != next.SpecRevision && !IsGivenUp(last) && MeetsDemands(last)
        && !_elders.Exists(elder => elder.Slot == view.Number) && !service.HasWorked(view.All)
        && (last.Desired == DesiredState.DesiredRunning || last.State() == ReplicaState.Orphaned || last.IsLive());
}

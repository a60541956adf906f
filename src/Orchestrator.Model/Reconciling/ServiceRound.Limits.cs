using Orchestrator.Model.Isolating;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Reconciling;

/// <summary>This part replaces replicas whose level or egress lists are no longer those of their version. The successor
/// is a twin: it has the same version, and other limits. The rollout does not see a twin while the old replica runs, so
/// a twin can neither end a pause nor cause one.</summary>
internal sealed partial class ServiceRound
{
    private readonly Dictionary<SlotView, SlotView> _twins = [];

    private LimitBudget LimitBudget => field ??= CountBusySlots();

    private bool FollowsLimits => !service.Removing && !ReplicaLimits.RunsToItsEnd(round.State, service);

    // The successor of a replica that leaves its node gets the new limits anyway, and belongs to that move.
    private void HideTwins()
    {
        foreach (var view in FollowsLimits ? _views : [])
            if (view.Up is [var old, ..] && view.Up.Concat(view.Going).Concat(view.Ended).Any(r => IsTwin(r, old))
                && !_moves.MustLeave(old))
                _twins[view] = view.SplitOff(replica => IsTwin(replica, old));
    }

    private static bool IsTwin(Replica replica, Replica old) => replica.SpecRevision == old.SpecRevision
        && replica.CreatedRevision > old.CreatedRevision && !replica.Spec.HasLimitsOf(old.Spec);

    private void FollowLimits()
    {
        foreach (var view in FollowsLimits ? _views.OrderBy(each => each.Number).ToList() : [])
            if (FindOldLimits(view) is { } old)
                ReplaceByTwin(view, old, _twins.GetValueOrDefault(view) ?? new SlotView(round, view.Number, []));
            else if (_twins.TryGetValue(view, out var twins))
                Drop(twins);
    }

    // A slot in which the rollout or a move is at work gets the new limits from that.
    private Replica? FindOldLimits(SlotView view) =>
        view is { Up: [var old], Going.Count: 0, Successor: null } && old.IsPlaced() && HasOldLimits(old)
        && !_moves.MustLeave(old) && (IsCurrent(old) || _rollout.HoldsBack(view)) ? old : null;

    private bool HasOldLimits(Replica replica) => ReplicaLimits.AreOld(round.State, service, replica);

    // The leader can decide on a replica just before a demand changes. The state would refuse each place for it.
    private void DropUnplacedWithOldLimits(SlotView view) =>
        view.Up.FindAll(replica => !replica.IsPlaced() && HasOldLimits(replica)).ForEach(replica => view.Shut(replica));

    private static void Drop(SlotView twins)
    {
        foreach (var twin in twins.Up.ToList())
            twins.Shut(twin);
        twins.RemoveEnded(keep: 0);
    }

    private void ReplaceByTwin(SlotView view, Replica old, SlotView twins)
    {
        twins.RemoveEnded(keep: 1);
        view.RemoveEnded(historyMax - twins.Ended.Count);
        if (twins.Up is [var twin, ..])
            AdvanceTwin(view, old, twins, twin);
        else if (twins.Going.Count == 0 && !WaitsForOwner)
            BeginTwin(view, old, twins);
    }

    // A sidecar can join only a replica with its own limits.
    private bool WaitsForOwner => SidecarLinks.OwnersOf(service.Spec)
        .Select(name => round.State.Services.GetValueOrDefault(ServiceIds.Of(service.Stack, name))).OfType<Service>()
        .Any(owner => ReplicaLimits.ToReplace(round.State, owner).Any());

    private void BeginTwin(SlotView view, Replica old, SlotView twins)
    {
        if (old.State() < ReplicaState.Starting)
        {
            view.Shut(old);
            return;
        }
        if (old.IsServing() && !LimitBudget.MayBegin(view.Number, IsCurrent(old)))
            return;
        LimitBudget.Begun.Add(view.Number);
        // The restart policy is about the program, which has not failed. So a twin is tried again in any case.
        var decision = twins.Ended is [.., var failed] && !HasOldLimits(failed)
            ? RestartRule.After(failed, DelaysOf(service.Spec.Restart)) : RestartDecision.AtOnce(0);
        var wanted = WantedOf(view, Made(view, decision, IsCurrent(old) ? null : old), isNew: true, []);
        if (MayRunBesideTwin(view, old))
            Start(wanted);
        else
            PrepareThenStop(view, old, wanted);
    }

    private static RestartPolicy DelaysOf(RestartPolicy? policy) =>
        new RestartPolicy { DelayMs = policy?.DelayMs ?? 0, WindowMs = policy?.WindowMs ?? 0 };

    private bool MayRunBesideTwin(SlotView view, Replica old) => old.IsServing() && !RunsAlone(view)
        && ((MayStartBeside(old) && !OrderGivesWay)
            || (service.Spec.Update?.BlueGreen == true && !SoleUse.IsNeededBy(old.Spec)));

    private void AdvanceTwin(SlotView view, Replica old, SlotView twins, Replica twin)
    {
        if (HasOldLimits(twin) || _moves.MustLeave(twin) || (!twin.IsPreparing() && RunsAlone(view)))
            twins.Shut(twin);
        else if (twin is { Preparation.Done: true, FailuresInRow: > 0 } && twin.IsPreparing())
            ForgetFailures(view, old, twins, twin.Preparation);
        else if (twin.IsPreparing())
            PrepareThenStop(view, old, WantedOf(view, twin, isNew: false, []));
        else if (!twin.IsPlaced())
            Start(WantedOf(view, twin, isNew: false, []));
        else if (!old.IsHealthy() || (twin.IsServing() && (IsStable(twin) || !MayRunBesideTwin(view, old))))
            view.Shut(old);
    }

    // The rollout sees the twin as soon as the old replica stops, and would take failed preparations for its own.
    private void ForgetFailures(SlotView view, Replica old, SlotView twins, Preparation done)
    {
        Drop(twins);
        var twin = Made(view, RestartDecision.AtOnce(0), IsCurrent(old) ? null : old);
        twin.Preparation = done;
        PrepareThenStop(view, old, WantedOf(view, twin, isNew: true, []));
    }

    private void PrepareThenStop(SlotView view, Replica old, Wanted twin)
    {
        if (IsBackingOff(twin))
            return;
        var mayStop = twin.Replica.FailuresInRow == 0
            && (!old.IsServing() || LimitBudget.MayStop(view.Number, IsCurrent(old)));
        if (!mayStop && twin is { IsNew: false, Replica.Preparation.Done: true })
        {
            Exchanges.Keep(twin, old);
            round.Explain(twin.Replica, Explanation.OtherReplicasFirst);
        }
        else if (Exchanges.Next(twin, old) == ExchangeStep.Stop && mayStop)
        {
            view.Shut(old);
            LimitBudget.Down.Add(view.Number);
        }
    }

    private LimitBudget CountBusySlots()
    {
        var budget = new LimitBudget(_rollout.Parallelism);
        var settled = replicas.Slots.Keys.Where(_asked.Contains).Except(_views.Select(view => view.Number));
        foreach (var view in _views.Concat(settled.Select(View)).Where(IsDown))
        {
            budget.Down.Add(view.Number);
            if (service.Rollout?.State == RolloutState.RolloutPaused && !view.Up.Exists(r => !IsCurrent(r)))
                budget.Failed.Add(view.Number);
        }
        budget.Begun.UnionWith(_twins.Values.Where(twins => twins.Up.Count > 0).Select(twins => twins.Number));
        return budget;
    }

    // A slot for which no node has room would hold up the others without end.
    private bool IsDown(SlotView view) => view.Up.Count == 0 ? !view.IsGood || view.Going.Count > 0
        : !view.Up.Exists(IsStable) && !view.Up.TrueForAll(r => r.Preparation is null && r.HasNoPlace());

    private bool IsStable(Replica replica) => replica.IsHealthy()
        && !round.State.Nodes.GetValueOrDefault(replica.NodeId).IsSilent() && _rollout.IsProven(replica);
}

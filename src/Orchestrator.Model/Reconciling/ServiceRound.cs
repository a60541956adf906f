using System.Collections.Immutable;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Services;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Reconciling;

/// <summary>Brings the replicas of one service to the state that its spec asks for. A slot is the numbered place of a
/// replica, such as web.1. It has one replica, and during a move or an update also the old one.</summary>
/// <param name="round">The reconciliation that collects the operations.</param>
/// <param name="service">The service.</param>
/// <param name="replicas">The replicas of the service that are checked.</param>
/// <param name="isAnotherVersion">True if the service has another spec here than in the state.</param>
/// <param name="historyMax">The number of ended replicas that stay in a slot.</param>
internal sealed partial class ServiceRound(
    Round round, Service service, ServiceReplicas replicas, bool isAnotherVersion = false,
    int historyMax = Settlement.HistoryMax)
{
    private const long PlacingMs = 1000;

    private readonly AskedSlots _asked = AskedSlots.Of(round.State, service);
    private readonly List<SlotView> _views = [];
    private readonly List<(SlotView View, Replica Old)> _outdated = [];
    private RolloutProgress _rollout = null!;
    private Moves _moves = null!;
    private SlotGroups _groups = null!;
    private bool _updating;
    private Explanation? _waitsFor;
    private string? _memberWait;

    /// <returns>The state of the service's rollout. Null if this method has rolled the service back, because it has
    /// then already reconciled the earlier version.</returns>
    public RolloutState? Run()
    {
        // The rollout of a stopped service rests, because a version without replicas must not count as good.
        if (service is { Stopped: true, Removing: false })
        {
            foreach (var slot in Unsettled)
                Retire(View(slot));
            return RolloutState.RolloutRunning;
        }
        FindSlotsWithWork();
        _moves = new(round, service, _asked);
        HideElders();
        HideTwins();
        _rollout = new(round, service, _asked, _views);
        _groups = new SlotGroups(round.State, service, _moves);
        if (_rollout.TryRollBack())
            return null;
        var left = Unsettled.Where(slot => !_asked.Contains(slot)).Sum(slot => Retire(View(slot)));
        if (service.Removing && left == 0)
            round.Reap(service);
        return service.Removing ? RolloutState.RolloutRunning : BringToSpec();
    }

    private RolloutState BringToSpec()
    {
        _updating = _elders.Count > 0 || _views.Exists(v => v.Up.Exists(r => !IsCurrent(r)));
        _waitsFor = StartCondition.WaitsFor(round.State, service, ImmutableHashSet<string>.Empty) ?? DependencyRestart.WaitsFor(round.State, service);
        var views = _views.OrderBy(RankOf).ToList();
        views.ForEach(CleanUp);
        foreach (var (view, group) in views.ConvertAll(v => (v, _groups.Of(v))))
            ApplyRule(view, group);
        foreach (var (view, old) in _moves.Next(_views))
            Refill(view, old);
        ReplaceNext();
        var state = _rollout.Report(
            _views, _outdated.Count > 0 && !service.IsRollback() ? _waitsFor?.Message ?? _memberWait : null);
        FollowLimits();
        KeepElders();
        return state;
    }

    /// <summary>Returns the order in which slots are handled, lowest first. Slots whose image is being pulled come
    /// first, so that they keep their room. Then come slots with a replica that has no node yet, because this replica
    /// may have become unnecessary.</summary>
    private static int RankOf(SlotView view) =>
        view.Up.Exists(r => r.IsPreparing() && r.Preparation.NodeId.Length > 0) ? 0 : view.Up.Exists(r => !r.IsPlaced()) ? 1 : 2;

    /// <summary>Finds the slots that need work. During an update these are all slots, because only a few may be
    /// replaced at once, and the others wait for them.</summary>
    private void FindSlotsWithWork()
    {
        var missing = IsPartial ? [] : _asked.MissingFrom(replicas, Unsettled);
        _views.AddRange(Unsettled.Where(_asked.Contains).Concat(missing).Select(View));
        if (!isAnotherVersion && ((service.IsUnderWay() && service.History.Count > 0) || _views.Exists(IsMixed)))
            _views.AddRange(replicas.Slots.Keys.Where(slot => _asked.Contains(slot) && !replicas.Unsettled.Contains(slot)).Select(View));
        JobSlots.Limit(service, _asked, replicas, _views);
    }

    // The state lists the slots that need work, but only for the version that the service has in the state. If another
    // version is reconciled here, for example after a rollback, all slots are checked.
    private IEnumerable<int> Unsettled => isAnotherVersion ? replicas.Slots.Keys : replicas.Unsettled;

    private SlotView View(int slot) => new(round, slot, replicas.Slot(slot).All);

    private bool IsMixed(SlotView view) => view.Up.Exists(r => !IsCurrent(r)) || view.Ended.LastOrDefault() is { } last && !IsCurrent(last);

    /// <summary>Empties a slot that the spec does not ask for. Stops its replicas, and removes the records of those
    /// that have ended.</summary>
    private int Retire(SlotView view)
    {
        foreach (var replica in view.Up.FindAll(r => !IsOnlyAttemptOfNode(r)))
            view.Shut(replica);
        var isNeeded = HasDoneItsWork(view) || MayReturn(view) || service is { Removing: false, Rollout.Skipped: true }
            || (view.Ended.LastOrDefault() is { } last && (IsOnlyAttemptOfNode(last) || HoldsFiles(last)));
        view.RemoveEnded(keep: isNeeded ? 1 : 0);
        return view.Going.Count;
    }

    // A node keeps the files of a stopped replica only as long as its record exists.
    private bool HoldsFiles(Replica replica) => service is { Stopped: true, Removing: false }
        && Endings.KeepsFiles(service, replica) && replica.Desired == DesiredState.DesiredShutdown
        && round.State.Nodes.ContainsKey(replica.NodeId);

    // A global job has no slot for a node that is down, but its only attempt there must neither stop nor be forgotten.
    private bool IsOnlyAttemptOfNode(Replica replica) => replica.OneAttempt && IsCurrent(replica)
        && service is { Removing: false, Stopped: false, Spec.Mode: ServiceMode.Global }
        && round.State.Nodes.GetValueOrDefault(replica.NodeId)?.Status == NodeStatus.NodeDown;

    // A global service has no slot for a node that is down. The record stays, so that the replica can return with it.
    private bool MayReturn(SlotView view) => service is { Removing: false, Spec.Mode: ServiceMode.Global }
        && view.Ended.LastOrDefault() is { } last
        && (last.IsLive() || last.LostAs is not null) && round.State.Nodes.ContainsKey(last.NodeId);

    // Returns whether the slot of a global job has done its work. The record of its replica stays, because a node that
    // was away for a moment must not run the job twice.
    private bool HasDoneItsWork(SlotView view) =>
        service is { Removing: false, Spec.Mode: ServiceMode.Global } && !service.Spec.IsScheduled() && view.Ended.LastOrDefault() is { } last && IsCurrent(last)
        && last.State() == ReplicaState.Complete && !RestartRule.IsFailure(last, service.Spec.Restart)
        && round.State.Nodes.Values.Any(n => AskedSlots.SlotOf(n) == view.Number);

    /// <summary>Removes old records, stops replicas on nodes that have passed the deadline of their drain, and keeps
    /// replicas that need not move any more. This must be done before the slots are sorted into groups, because the
    /// groups depend on the remaining replicas.</summary>
    private void CleanUp(SlotView view)
    {
        view.RemoveEnded(historyMax);
        DropUnplacedWithOldLimits(view);
        _moves.Expel(view);
        _moves.KeepWithoutSuccessor(view);
    }

    private void ApplyRule(SlotView view, SlotGroup group)
    {
        switch (group)
        {
            case SlotGroup.Missing:
                Refill(view, null);
                break;
            case SlotGroup.Leaving:
                Move(view, KeepBest(view, view.Up)!);
                break;
            case SlotGroup.Outdated:
                KeepOrRenew(view);
                break;
            case SlotGroup.Unproven:
                Advance(view, KeepBest(view, _groups.Staying(view).Where(IsCurrent))!);
                break;
            case SlotGroup.Good:
                KeepAlone(view, KeepBest(view, _groups.Staying(view).Where(IsCurrent))!);
                break;
        }
    }

    /// <summary>Handles a slot whose replica has an earlier spec. If the rollout may not replace the slot now, the old
    /// replica stays, and is treated like one with the current spec.</summary>
    private void KeepOrRenew(SlotView view)
    {
        if (_rollout.HoldsBack(view)
            && KeepBest(view, _groups.Staying(view).Where(r => !IsOvertaken(view, r))) is { } kept)
        {
            var isExchanged = IsExchanged(view, kept);
            if (kept.IsHealthy())
                KeepAlone(view, kept);
            else
                Advance(view, kept);
            // The update replaces the old replica only if that one is healthy, or if the new version has failed here
            // before. In the second case, the old replica might never get healthy.
            if (!isExchanged && (view.IsGood || _rollout.IsTroubled(view)))
                _outdated.Add((view, kept));
            return;
        }
        // A drained node is emptied in any case, so a successor that already serves must finish that move first.
        if (round.IsDrained(_groups.InOrder(view.Up).First())
            && _groups.Staying(view).Find(r => r.IsServing()) is { } successor)
        {
            KeepAlone(view, successor);
            return;
        }
        var old = KeepBest(view, view.Up)!;
        view.IsGood = old.IsHealthy();
        if (_moves.MustLeave(old))
            Move(view, old);
        else if (view.IsGood)
            _outdated.Add((view, old));
        else
            Renew(view, old);
    }

    /// <summary>Continues the start of a replica that has the current spec but is not healthy yet. If it still needs
    /// its image or a node, it gets them. Otherwise it gets more time.</summary>
    private void Advance(SlotView view, Replica next)
    {
        if (IsExchanged(view, next))
        {
            VisitExchange(view, next);
            return;
        }
        // This successor was created before the node had reported the file. The next one waits for the old replica.
        if (!next.IsPlaced() && MayChangeFile(view))
        {
            view.Shut(next);
            return;
        }
        if (TryStopFirstInstead(view, next))
            return;
        KeepAlone(view, next);
        if (!next.IsPlaced())
            Start(WantedOf(view, next, isNew: false, _groups.Leaving(view)));
    }

    /// <summary>Handles a slot with a healthy replica of the current spec, which is <paramref name="keeper"/>. The
    /// other replicas of the slot are stopped as soon as this one can replace them.</summary>
    private void KeepAlone(SlotView view, Replica keeper)
    {
        foreach (var other in view.Up.Where(r => r != keeper && (CanGo(r, keeper) || !r.IsHealthy())).ToList())
            view.Shut(other);
        view.IsGood = view.Up.Exists(r => r.IsHealthy());
        if (keeper.IsPlaced())
            round.Explain(keeper, Explanation.None);
    }

    /// <summary>Returns whether the old replica stops as soon as a node has the image of the next one. A replica that
    /// must leave its node stays until its successor serves, if the two may run at once.</summary>
    private bool IsExchanged(SlotView view, Replica next) =>
        next.IsPreparing() && (RunsAlone(view) || !view.Up.Exists(_moves.MustLeave));

    /// <summary>Returns whether the replica waits for the image of an outdated version that never ran in this slot.
    /// Such a replica is not kept, because the slot can begin with the current version instead.</summary>
    private static bool IsOvertaken(SlotView view, Replica next) =>
        next.IsPreparing()
        && !view.Up.Concat(view.Going).Concat(view.Ended)
            .Any(r => r.RunningMs > 0 && r.SpecRevision == next.SpecRevision);

    // After a move or a start-first update, the old replica stays until its successor has run for some time. It is not
    // enough that the successor runs, because one that crashes at once also runs for a moment.
    private bool CanGo(Replica other, Replica keeper) => keeper.IsServing()
        && _groups.IsConfirmed(keeper) && !Spares.Stays(round.State, other, keeper)
        && (!IsKeptForProof(other, keeper) || _rollout.MayTakeOver(keeper, other, _views));

    // Returns whether the other replica must stay until its successor, "keeper", has run long enough to count as
    // stable. A replica that was created after "keeper" need not stay, because "keeper" does not replace it.
    private bool IsKeptForProof(Replica other, Replica keeper) => keeper.CreatedRevision > other.CreatedRevision
        && (_moves.MustLeave(other)
            || (!IsCurrent(other) && other.SpecRevision != keeper.SpecRevision && MayStartBeside(other)));

    private void Move(SlotView view, Replica old)
    {
        view.IsGood = old.IsHealthy();
        // The replica serves until the standby is nearly current. `StandbyPlan` stops it then.
        if (VolumeNames.StandbyOf(round.State, old) is { } standby)
        {
            round.Explain(old, Explanation.WaitsForStandby(standby));
            return;
        }
        if (round.StaysForData(service, old))
            return;
        if (RunsAlone(view))
        {
            // Call MayGo first, because it also explains to users why the replica stays. If the slot's replica does not
            // serve, the slot need not wait for other slots.
            if (round.MayGo(service, old) && (!view.IsGood || !IsAnotherMoving(view)))
                Renew(view, old);
            return;
        }
        if (view.IsGood && !Moves.HasBegun(view, old))
        {
            _moves.Add(view, old);
            return;
        }
        if (!view.IsGood)
            view.Shut(old);
        Refill(view, old);
    }

    private void Renew(SlotView view, Replica old)
    {
        if (StaysForImage(view, old))
        {
            Refill(view, old, stopsFirst: true);
            return;
        }
        view.Shut(old);
        Refill(view, null);
    }

    /// <summary>Creates a new replica for the slot, if the restart policy allows it. The old replica is gone, or stays
    /// until the new one serves.</summary>
    /// <param name="view">The slot.</param>
    /// <param name="leaving">The old replica, if it stays for now.</param>
    /// <param name="stopsFirst">True if the old replica stops as soon as the new one has its image. False if it stops
    /// when the new one serves.</param>
    private void Refill(SlotView view, Replica? leaving, bool stopsFirst = false)
    {
        if (!stopsFirst && ((leaving is null && view.Going.Count > 0) || (RunsAlone(view) && view.Going.Count + view.Up.Count > 0)))
            return;
        var last = view.Ended.LastOrDefault(e => (leaving is null || e.CreatedRevision >= leaving.CreatedRevision)
            && !IsGivenUp(e) && (IsCurrent(e) || !e.LacksImage()));
        var restored = Restored(view, leaving is not null && _moves.MustLeave(leaving) ? leaving : last)
            ?? (last is null && leaving is null ? FindProven(view) : null);
        // The failures of one version delay no other one.
        var decision = last is null || last.SpecRevision != (restored?.SpecRevision ?? service.SpecRevision)
            ? RestartDecision.AtOnce(Unproven(view, leaving)) : RestartRule.After(last, RestartPolicyOf(last));
        if (!decision.Restart)
        {
            round.Explain(last!, decision.Why);
            view.IsGood = view.IsGood || !RestartRule.IsFailure(last!, RestartPolicyOf(last!));
            // Stops the replicas on a drained node although the slot gets no other replica, because the node must
            // become empty.
            foreach (var replica in _groups.Leaving(view).Where(r => round.IsDrained(r) && round.MayGo(service, r)))
                view.Shut(replica, Explanation.SuccessorFailed);
            return;
        }
        var next = NewReplica(view, decision, restored);
        if (stopsFirst)
            Exchange(view, next, leaving!, isNew: true);
        else if (leaving is null && view.Ended.Exists(r => r.LacksImage() && r.SpecRevision == next.SpecRevision))
            StartOrRestore(view, next, LastToRun(view), isNew: true);
        else
            Start(WantedOf(view, next, isNew: true, _groups.Leaving(view)));
    }

    /// <summary>Returns the earlier replica whose spec the slot's next replica gets, if the rollout must not continue
    /// in this slot. Returns null if the next replica gets the current spec. This is also the case if the current spec
    /// has already failed in this slot, so that users see the problem.</summary>
    private Replica? Restored(SlotView view, Replica? source) =>
        source is not null && !IsCurrent(source) && source.Spec.Mode == service.Spec.Mode
        && _rollout.HoldsBack(view) && !_rollout.IsTroubled(view) && MeetsDemands(source) && !HasFailedVersion(source)
            ? source : null;

    // A stand-in has the spec of one version, but its slots may run several.
    private RestartPolicy? RestartPolicyOf(Replica ended) =>
        service.IsStandIn() ? service.SpecOf(ended).Restart : service.Spec.Restart;

    private bool HasFailedVersion(Replica replica) => service.IsRollback() && !service.IsUnderWay()
        && service.VersionOf(replica) is { } version && Versions.FateOf(version) == VersionFate.Failed;

    private bool MeetsDemands(Replica replica) =>
        round.State.Accounts.DemandsOn(service.Stack).AreMetBy(ReplicaLimits.SpecFor(round.State, service, replica));

    // A slot that scaling adds must not run a version that has failed, or that nobody has promoted.
    private Replica? FindProven(SlotView view) =>
        service.Spec.Mode == ServiceMode.Replicated && (_rollout.IsCanary || _rollout.HasPaused)
            ? Restored(view, replicas.All.Where(r => r.IsServing() && !IsCurrent(r)).MaxBy(r => r.SpecRevision)) : null;

    // A replica may have to move before it has run long enough to count as stable. Then its successor keeps the slot's
    // failure count, so that the rollout does not forget the failures.
    private int Unproven(SlotView view, Replica? leaving)
    {
        if (leaving is null || !IsCurrent(leaving) || _rollout.IsProven(leaving) || WasStoppedSince(view, leaving))
            return 0;
        // A later replica of the slot may have had fewer failures in a row. Then continue from its number.
        var since = view.Ended.LastOrDefault(r => r.Preparation is null && r.CreatedRevision > leaving.CreatedRevision);
        return Math.Min(leaving.FailuresInRow, since?.FailuresInRow + 1 ?? int.MaxValue);
    }

    private Replica NewReplica(SlotView view, RestartDecision decision, Replica? restored)
    {
        if (restored is null)
            _rollout.Begin(view);
        return view.Successor = Made(view, decision, restored);
    }

    private Replica Made(SlotView view, RestartDecision decision, Replica? restored)
    {
        var why = decision.DelayMs == 0 ? Explanation.None
            : decision.Why.With(_updating && restored is null ? "; the update stops here until it runs" : "");
        return new()
        {
            Id = round.NewId(service.Id, view.Number),
            ServiceId = service.Id,
            Slot = view.Number,
            SpecRevision = restored?.SpecRevision ?? service.SpecRevision,
            Spec = restored is null ? service.Spec : ReplicaLimits.SpecFor(round.State, service, restored),
            BegunMs = restored is null ? _rollout.BegunMs(view) : 0,
            NotBeforeMs = decision.DelayMs > 0 ? round.NowMs + decision.DelayMs : 0,
            FailuresInRow = decision.FailuresInRow,
            Message = why.Message,
            Reason = why.Reason,
            OneAttempt = restored?.OneAttempt ?? HasOneAttempt,
        };
    }

    // Any other service with the policy "none" may be a server, which must move and be replaced like all others.
    private bool HasOneAttempt => service.Spec.Restart?.Condition == RestartCondition.None
        && (service.Run is not null || service.Spec.Job is not null
            || round.State.Stacks.GetValueOrDefault(service.Stack)?.Spec.Services.Any(service.IsStepOf) == true);

    private Wanted WantedOf(SlotView view, Replica replica, bool isNew, IReadOnlyList<Replica> predecessors) =>
        new(service, replica, isNew, IsFirstStart(view, replica), _asked.NodeOf(view.Number), predecessors);

    private void Start(Wanted wanted)
    {
        if (wanted.Replica.NotBeforeMs > round.NowMs)
            round.Delay(wanted, wanted.Replica.NotBeforeMs, Explanation.Of(wanted.Replica));
        else if (round.Missing.WaitOf(service, wanted.Replica.Slot) is { } wait)
            round.Delay(wanted, wait.UntilMs, Explanation.MayRunOn(wait.Node));
        else
            round.Place(wanted);
    }

    // Returns whether the slot never ran this spec, or wakes. Only such a start waits for other services (depends_on).
    // Otherwise a replica that ran before starts again at once, unless it joins an owner that must be healthy.
    // A failed job would not stop a service that is awake, so it does not keep a sleeping one from waking.
    private bool IsFirstStart(SlotView view, Replica replica) =>
        (service.IsWaking() && StartCondition.FindFailingJob(round.State, service) is null)
        || SidecarLinks.AwaitsHealthyOwner(replica.Spec)
        || !view.Ended.Where(r => !Endings.KeepsFiles(service, r)).Concat(view.Up)
            .Any(r => r.SpecRevision == replica.SpecRevision && r.Observed.StartedMs > 0);

    /// <summary>Begins to replace replicas that have an earlier spec, as far as the rollout allows it. The old replica
    /// stops before the new one starts (stop-first), or after it (start-first).</summary>
    private void ReplaceNext()
    {
        if (_outdated.Count == 0 || (_waitsFor is not null && !service.IsRollback()))
            return;
        // In these slots the new replica has failed, and the old one still runs. Create another new replica, as the
        // restart policy says.
        foreach (var (view, old) in _outdated.Where(o => _rollout.IsTroubled(o.View)))
            if (IsStopFirst(view))
                Renew(view, old);
            else
                Refill(view, old);
        // Replicas that are not ready for traffic are replaced first, because no client uses them.
        var next = _outdated.Where(o => !_rollout.IsTroubled(o.View)).OrderBy(o => o.Old.IsServing()).ThenBy(o => o.View.Number).ToList();
        var budget = _rollout.Budget(_views, mayGrow: !next.Exists(n => IsStopFirst(n.View)));
        foreach (var (view, old) in next.TakeWhile(n => budget.Takes(n.View) && TakesMemberTurn(n.Old)))
            if (!LacksRoomBeside(view, old))
                Replace(view, old);
            else if (budget.Taken <= StopsAtOnce)
                StopFirst(view, old);
    }

    private bool TakesMemberTurn(Replica old)
    {
        if (round.MemberTurns.FindWait(service, old) is { } wait)
        {
            _memberWait = $"{wait}; with `parallelism: 0` in update_config, a service does not wait";
            return false;
        }
        round.MemberTurns.Begin(service);
        return true;
    }

    private void Replace(SlotView view, Replica old)
    {
        if (IsStopFirst(view))
            StopFirst(view, old);
        else
            Refill(view, old);
    }

    private void StopFirst(SlotView view, Replica old)
    {
        if (StaysForImage(view, old))
            Refill(view, old, stopsFirst: true);
        else
            view.Shut(old);
    }

    // The new replica cannot start before the old one stops (start-first) if both would write to the same files.
    // Without a written order, a program that nobody can call does not run twice, nor one that hands its files on.
    private bool MayStartBeside(Replica old) =>
        service.PolicyOfRollout().Order == RolloutOrder.StartFirst && !service.Spec.IsFenced() && !old.Spec.HasLease
        && !SoleUse.IsNeededBy(service.Spec) && !SoleUse.IsNeededBy(old.Spec) && !ReturnsFromStopFirst
        && (!OrderGivesWay || (InnerPorts.MayBeCalled(old, service.Spec) && !Endings.KeepsFiles(service, old)));

    private Replica? KeepBest(SlotView view, IEnumerable<Replica> alike)
    {
        var best = _groups.InOrder(alike).ToList();
        foreach (var surplus in best.Skip(1))
            view.Shut(surplus);
        return best.FirstOrDefault();
    }

    // Returns whether two replicas of the slot must never run at once. Replicas of an earlier version are also checked,
    // because a moved or restarted replica may still have that version.
    private bool RunsAlone(SlotView view) => service.Run is not null || service.Spec.IsFenced()
        || view.Up.Concat(view.Going).Any(r => r.Spec.IsFenced()) || MayChangeFile(view);

    // A program may write its single file or its anonymous volume while it stops, and that ties the slot to its node.
    // So the place of the successor is known only afterwards. `x-orc-volume-overlap` allows an overlap for updates,
    // but not for moves.
    private bool MayChangeFile(SlotView view) => view.Up.Concat(view.Going).Any(replica => replica.IsPlaced()
        && replica.Spec.WritesData() && (!replica.Spec.VolumeOverlap || _moves.MustLeave(replica))
        && VolumeNames.Tying(replica.Stack, PlacementRules.For(service, replica), replica.Slot).Any(name =>
            round.State.Volumes.GetValueOrDefault(name)?.On(replica.NodeId)?.Kind == PathKind.PathUnchangedFile));

    // Returns whether another slot of the service is moving to another node. If the old replica of a slot must stop
    // before the new one starts, slots move one after the other.
    private bool IsAnotherMoving(SlotView view, bool isPulled = false)
    {
        if (view.Up.Exists(round.IsUrgent))
            return false;
        // If this slot already has its image, other slots that still wait for theirs are ignored. Otherwise one slow
        // pull would hold up all moves.
        bool Counts(Replica replica) => !isPulled || replica.IsPlaced() || replica.Preparation is null;
        return _views.Exists(v => v != view && (v.Going.Count > 0 || (v.Successor is { } made && Counts(made))))
            || round.State.ReplicasOf(service.Id).Slots.Any(s => s.Key != view.Number && _asked.Contains(s.Key) && s.Value.All.Any(r => Counts(r) && !round.IsGone(r) && IsOnItsWay(r)));
    }

    private bool IsOnItsWay(Replica replica)
    {
        var node = round.State.Nodes.GetValueOrDefault(replica.NodeId);
        if (replica.IsLive() && node?.Status == NodeStatus.NodeDown)
            return !NodeRules.IsLost(replica, node);
        if (!replica.IsLive() || replica.IsPlaced())
            return replica.IsLive() && (replica.State() < ReplicaState.Running || replica.Observed.Health == Health.Starting);
        if (replica.Preparation is { NodeId.Length: > 0 } && !Exchanges.HaveNoPlace.Contains(replica.Id)
            && round.State.ReplicasOf(service.Id).Slot(replica.Slot).All.Any(r => r.Id != replica.Id && r.IsLive()))
            return true;
        // A replica that waits for a node counts as moving for one second. If it has found no node by then, other slots
        // may move, because the drain must continue.
        var untilMs = replica.CreatedMs + PlacingMs;
        if (untilMs <= round.NowMs)
            return false;
        round.WakeAt(untilMs);
        return true;
    }

    // Returns whether the replica has a version that has lost the traffic. Such replicas are not restarted, because
    // that version is about to be removed.
    private bool IsGivenUp(Replica replica) => !IsCurrent(replica) && service.HasNoTraffic(replica.SpecRevision);

    private bool IsCurrent(Replica replica) => replica.SpecRevision == service.SpecRevision;
}

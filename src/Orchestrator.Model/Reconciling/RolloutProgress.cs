using System.Globalization;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Images;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;

namespace Orchestrator.Model.Reconciling;

/// <summary>Judges the progress of a service's rollout, which replaces the replica of one slot (such as web.1) after
/// the other. Each reconciliation judges it anew from the replicas, so a new leader can continue the rollout.</summary>
internal sealed class RolloutProgress
{
    private const long DeadlineMs = 600_000;
    private const int Millionths = 1_000_000;

    private readonly Round _round;
    private readonly Service _service;
    private readonly RolloutPolicy _policy;
    private readonly ReplicaProof _proof;
    private readonly HashSet<SlotView> _troubled;
    private readonly int _slots;
    private readonly AskedSlots _asked;
    private readonly string? _failingJob, _block, _stray;
    private int _canariesLeft;

    /// <param name="round">The reconciliation that collects the operations.</param>
    /// <param name="service">The service.</param>
    /// <param name="asked">The slots that the service asks for.</param>
    /// <param name="views">The slots of the service. Slots in which the reconciler has no work may be missing, unless
    /// an earlier version still runs.</param>
    /// <param name="block">The reason why the rollout cannot begin in any slot, or null.</param>
    public RolloutProgress(Round round, Service service, AskedSlots asked, List<SlotView> views, string? block = null)
    {
        (_round, _service, _asked, _slots, _block) = (round, service, asked, views.Count, block);
        (_policy, _proof) = (service.PolicyOfRollout(), new ReplicaProof(round, service));
        // An update of the image runs unattended, so the cluster rolls it back after a failure.
        if (UpdateRecords.IsUpdating(service))
            _policy = new RolloutPolicy(_policy) { FailureAction = FailureAction.Rollback };
        _troubled = views.FindAll(IsTroubled).ToHashSet();
        IsHalted = AreTooMany(_troubled);
        _canariesLeft = IsCanary ? _policy.Canary - views.Count(HasBegun) : int.MaxValue;
        AwaitsJob = IsJudged && !service.IsRollback() && StartCondition.AwaitsJob(round.State, service);
        _failingJob = AwaitsJob ? StartCondition.FindFailingJob(round.State, service) : null;
        _stray = IsJudged ? views.Select(DescribeStrayPort).OfType<string>().FirstOrDefault() : null;
        IsLate = IsLateWith(views);
    }

    private RolloutOrder Order => _service.Spec.IsFenced() ? RolloutOrder.StopFirst : _policy.Order;

    /// <summary>The number of slots that may be replaced at once.</summary>
    public int Parallelism => _service.Spec.StableIdentity ? 1 : _policy.CountAtOnce(_asked.Count);

    /// <summary>Returns whether the slot must not get a replica of the current spec now. If its replica is missing, it
    /// gets one of the earlier version.</summary>
    public bool HoldsBack(SlotView view) =>
        IsStopped || WakesFirst || ((_canariesLeft <= 0 || AwaitsJob) && !HasBegun(view));

    /// <summary>Counts the slot as a canary when it gets its first replica of the current spec. Canaries are the slots
    /// that run the new version before all others.</summary>
    public void Begin(SlotView view) => _canariesLeft -= HasBegun(view) ? 0 : 1;

    public bool HasPaused => _service.Rollout is { State: RolloutState.RolloutPaused, RolledBack: 0 };

    private bool IsStopped => IsHalted || (IsLate && _policy.FailureAction != FailureAction.Continue) || _service.Rollout?.Held == true;

    // These services keep an old replica while the new version is tried, so the old version must be awake first.
    private bool WakesFirst => _service.Sleep?.Phase == SleepPhase.Waking && IsJudged && !_service.IsRollback()
        && !_service.HasNoTraffic() && (_asked.Count > 1 || Order == RolloutOrder.StartFirst || IsCanary);

    // The new version cannot start before a job such as a migration has succeeded, and that may never happen.
    private bool AwaitsJob { get; }

    /// <summary>True if more slots have failed than the update policy allows (max_failure_ratio), so that the rollout
    /// stops.</summary>
    private bool IsHalted { get; }

    /// <summary>True if a slot runs the new version but does not serve yet, and no slot has succeeded within the
    /// deadline.</summary>
    private bool IsLate { get; }

    // Returns whether the rollout can fail. The rollout of a first version cannot, because there is no earlier version
    // to return to. Its replicas are restarted by their restart policy.
    private bool IsJudged => !_service.Removing && _service.IsUnderWay() && _service.History.Count > 0 && !_service.Rollout.Held;

    private long Deadline => _policy.ProgressDeadlineMs > 0 ? _policy.ProgressDeadlineMs : DeadlineMs;

    private bool WantsRollback => _policy.FailureAction == FailureAction.Rollback && !_service.IsRollback();

    /// <summary>Rolls the service back if its version has failed, and then reconciles the earlier version.</summary>
    public bool TryRollBack()
    {
        var late = IsJudged ? null : LateCrashes.Find(_round.State, _service, _round.NowMs);
        if ((late is null && !(IsJudged && (IsHalted || IsLate) && WantsRollback))
            || WayBack.Plan(_round.State, _service) is not { } way)
            return false;
        if (FindObstacle(way) is { } obstacle)
        {
            // The pause lets the leader ask the nodes, and take the apply back.
            if (late is not null && ReturnObstacles.NeedsSurvey(way))
                _round.SetRollout(_service, RolloutState.RolloutPaused, late + ReturnObstacles.Heading + obstacle);
            return false;
        }
        var earlier = _round.RollBack(way, string.Join("; ", way.Notes.Prepend(late ?? Reason(_troubled))));
        Reconciler.ReconcileService(_round, earlier, isRolledBack: true);
        return true;
    }

    /// <summary>Returns whether a replica of the current spec failed in this slot. The result is false again when a
    /// later one has run long enough to count as stable (<see cref="IsProven"/>).</summary>
    public bool IsTroubled(SlotView view)
    {
        if (Rests(view))
            return false;
        var newest = Newest(view);
        // This reconciliation has created the newest replica, or the replica is stopping. So it cannot count as stable
        // yet, and only the failures before it matter.
        if (newest is not null && IsCurrent(newest) && (newest == view.Successor || view.Going.Contains(newest)))
            return newest.FailuresInRow > 0;
        if (view.Up.LastOrDefault(IsCurrent) is { } up && (up == newest || newest is null || !IsCurrent(newest)))
            return up.FailuresInRow > 0 && !(up.IsHealthy() && IsProven(up));
        return newest is not null && IsCurrent(newest) && view.Ended.Contains(newest)
            && (newest.State() == ReplicaState.Orphaned || newest.IsLive()
                ? newest.FailuresInRow > 0 : IsFailure(newest));
    }

    /// <inheritdoc cref="ReplicaProof.IsProven"/>
    public bool IsProven(Replica replica) => _proof.IsProven(replica);

    /// <summary>Returns whether the old replica beside this one may stop. The last ones stay for the whole watch, so
    /// that a version which crashes late leaves something that serves. Without a rollout, no other slot follows.
    /// </summary>
    public bool MayTakeOver(Replica replica, Replica old, List<SlotView> views)
    {
        var isLast = _service.IsUnderWay()
            ? IsJudged && views.TrueForAll(HasBegun) : old.SpecRevision != replica.SpecRevision;
        return isLast ? _proof.IsWatched(replica) : IsProven(replica);
    }

    /// <summary>Returns how many further slots may be replaced now.</summary>
    /// <param name="views">The slots, with the decisions that were made about them so far.</param>
    /// <param name="mayGrow">True if each new replica starts beside its old one.</param>
    public ReplacementBudget Budget(List<SlotView> views, bool mayGrow)
    {
        var busy = views.Where(v => !_troubled.Contains(v) && IsBusy(v)).ToHashSet();
        // Each replica that has held lets one more start, unless the user has chosen the pace.
        var held = mayGrow && _policy.IsDefault(DefaultKeys.Parallelism) && _policy.DelayMs == 0
            ? views.Count(view => view.Up.Exists(IsCurrent) && !IsBusy(view) && !_troubled.Contains(view)) : 0;
        return new(busy, views.Where(HasBegun).ToHashSet(),
            IsStopped || WakesFirst ? 0 : Parallelism + held - busy.Count, _canariesLeft);
    }

    /// <summary>Returns the state of the rollout, and adds an operation that stores it if it has changed.</summary>
    /// <param name="views">The slots, with the decisions that were made about them so far.</param>
    /// <param name="waitsFor">The start condition that keeps replicas of an earlier spec from being replaced, or null
    /// if there is none.</param>
    public RolloutState Report(List<SlotView> views, string? waitsFor)
    {
        if (!_service.IsUnderWay())
            return RolloutState.RolloutComplete;
        var (state, message) = Judge(views, waitsFor);
        if (state != _service.Rollout.State || (state == RolloutState.RolloutRunning && !_service.IsRollback() && message != _service.Rollout.Message))
            _round.SetRollout(_service, state, message);
        return state;
    }

    // The view lacks an elder, which may be the only replica that has listened.
    private bool Rests(SlotView view) => _service.HasWorked(All(view)) && (_service.Rests(All(view))
        || !_round.State.ReplicasOf(_service.Id).Slot(view.Number).All
            .Any(replica => InnerPorts.MayBeCalled(replica, _service.Spec)));

    private (RolloutState, string) Judge(List<SlotView> views, string? waitsFor)
    {
        if (_block is null && IsComplete(views))
            return WaitsForPromotion ? (RolloutState.RolloutCanary, Ready())
                // Nodes that are down or drained now will still run the earlier version when they return. So the update
                // of a global service is not complete, and its canary phase continues.
                : IsCanary && AskedSlots.AwayCount(_round.State, _service) is > 0 and var away ? (RolloutState.RolloutCanary, Canaries(away))
                : (RolloutState.RolloutComplete, "");
        // The earlier count of failed slots may be wrong, because this reconciliation may have stopped or created
        // replicas since. So the failed slots are counted again.
        var troubled = views.FindAll(IsTroubled);
        if (IsJudged && (AreTooMany(troubled) || (IsLateWith(views) && _policy.FailureAction != FailureAction.Continue)))
            return (RolloutState.RolloutPaused, Reason(troubled) + WhyNotBack());
        if (IsCanary && !IsHalted && (_service.Rollout.State == RolloutState.RolloutCanary || HasCanaries(views)))
            return (RolloutState.RolloutCanary, Canaries(away: 0));
        return (RolloutState.RolloutRunning, _block ?? waitsFor ?? (_service.HasNoTraffic() ? WithoutRoom(views) : ""));
    }

    private string Canaries(int away) =>
        string.Create(CultureInfo.InvariantCulture, $"{Math.Min(_policy.Canary, _slots)} of {_slots} replicas run version {_service.Version}")
        + (_policy.CanaryPercent > 0 ? string.Create(CultureInfo.InvariantCulture, $", with {_policy.CanaryPercent}% of the traffic") : "")
        + (away > 0 ? string.Create(CultureInfo.InvariantCulture, $"; nodes down or drained: {away}") : "");

    /// <summary>True if the new version is ready, but gets the traffic only when a user promotes it.</summary>
    private bool WaitsForPromotion =>
        _service.HasNoTraffic() && _asked.Count > 0 && (_service.Rollout.Held
            || (_policy.ManualPromotion && _service.Rollout is { Promoted: false, RolledBack: 0 }));

    private string Ready() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{_asked.Count} replicas of version {_service.Version} are ready, but get no traffic yet; ")
        + string.Create(CultureInfo.InvariantCulture, $"version {_service.VersionWithTraffic()?.Version} gets it");

    // Returns a message if a replica of the new version finds no node. In a blue-green rollout both versions run at the
    // same time, so the nodes need room for both.
    private static string WithoutRoom(List<SlotView> views) =>
        views.Select(v => v.Up.Find(r => r.HasNoPlace())).FirstOrDefault(r => r is not null) is { } waiting
            ? string.Create(CultureInfo.InvariantCulture,
                $"{waiting.Service}.{waiting.Slot} cannot start while the old version runs, because the nodes lack "
                + $"room for both: {waiting.Message}")
            : "";

    private string WhyNotBack() => !WantsRollback ? "" : ReturnObstacles.Heading
        + (WayBack.Plan(_round.State, _service) is { } way ? FindObstacle(way)
            : "no earlier version was ever complete");

    // Returns whether only some slots, the canaries, may run the new version for now. This ends with the rollout, so
    // slots that are added later run the current version, too.
    public bool IsCanary => _policy.Canary > 0 && _service.IsUnderWay()
        && _service.Rollout is { Promoted: false, RolledBack: 0 } && _service.History.Count > 0;

    private bool HasCanaries(List<SlotView> views) =>
        views.Count(v => v.Up.Exists(IsCurrent)) >= _policy.Canary
        && views.TrueForAll(v => !v.Up.Exists(IsCurrent)
            || v.Up.Exists(r => IsCurrent(r) && r.IsServing() && _proof.IsWatched(r)));

    /// <summary>Returns whether the rollout has reached the slot: its old replica is stopping, or its newest replica
    /// has the current spec.</summary>
    private bool HasBegun(SlotView view) =>
        (view.Up.Count == 0 && view.Going.Count > 0) || (Newest(view) is { } newest && IsCurrent(newest));

    private string? FindObstacle(ServiceReturn way) =>
        ReturnObstacles.Find(way) ?? (IsLate ? null : RestartedDependencies.FindExcuse(_round.State, _service));

    /// <summary>Returns whether the rollout is complete. Then every slot has exactly one replica, which serves and has
    /// been watched, or has done its work. Slots that are not in <paramref name="views"/> need no work from the
    /// reconciler, so one such replica is enough there.</summary>
    private bool IsComplete(List<SlotView> views)
    {
        if (!views.TrueForAll(IsDone))
            return false;
        var (seen, done) = (views.Select(v => v.Number).ToHashSet(), views.Count);
        foreach (var (slot, replicas) in _round.State.ReplicasOf(_service.Id).Slots)
        {
            if (seen.Contains(slot) || !_asked.Contains(slot))
                continue;
            if (!replicas.All.Any(r => r.IsServing() && _proof.IsWatched(r)))
                return false;
            done++;
        }
        return done == _asked.Count;
    }

    private bool IsDone(SlotView view)
    {
        if (view.Going.Count == 0 && view.Up.TrueForAll(IsCurrent) && Rests(view))
            return true;
        if (view.Going.Count > 0 || view.Up.Count > 1 || view.Successor is not null)
            return false;
        if (view.Up.Count == 1)
            return IsCurrent(view.Up[0]) && view.Up[0].IsServing() && _proof.IsWatched(view.Up[0]);
        return view.Ended.LastOrDefault() is { } last && IsCurrent(last) && last.State() == ReplicaState.Complete
            && !IsFailure(last);
    }

    private bool IsLateWith(List<SlotView> views) =>
        IsJudged && _service.Rollout?.State != RolloutState.RolloutCanary && (_stray is not null || IsOverdue(views));

    // A program that has opened another port will not open the awaited one later, so the deadline need not pass.
    private string? DescribeStrayPort(SlotView view) =>
        _policy.ProgressDeadlineMs == 0 && view.Up.LastOrDefault(IsCurrent) is { } next
        && PortReports.FindStrayPort(next, All(view).Where(replica => !IsCurrent(replica))) is { } port
        && _round.IsPast(Math.Max(next.RunningMs, _service.Rollout.ResumedMs) + PortReports.StartMs)
            ? $"{_service.Name}.{view.Number} listens on port {port}, but not on port {next.Observed.MissingPorts[0]}"
            : null;

    // Returns whether a slot has waited longer than the deadline for the new version to serve. A slot that began to
    // wait only recently is not overdue, even if the last progress of the rollout was long ago.
    private bool IsOverdue(List<SlotView> views)
    {
        var progressMs = ProgressMs(views);
        // A job that has not failed may take as long as it needs.
        if ((_block ?? _failingJob) is not null && _round.IsPast(progressMs + Deadline))
            return true;
        return views.Exists(v => IsUnfinished(v) && _round.IsPast(Math.Max(progressMs, AwaitedSinceMs(v)) + Deadline));
    }

    /// <summary>Returns whether the slot does not serve the current spec yet: its newest replica has this spec, but is
    /// still starting or has failed.</summary>
    private bool IsUnfinished(SlotView view) =>
        Newest(view) is { } newest && IsCurrent(newest) && !newest.IsServing() && !Rests(view)
        && newest.WhyWaiting() != ReplicaReason.DataMoves
        && (newest.State() != ReplicaState.Complete || RestartRule.IsFailure(newest, _service.Spec.Restart));

    // Returns whether the slot counts as being replaced. The update policy limits how many slots may be replaced at
    // once. This includes slots whose serving replica was just stopped to move to another node.
    private bool IsBusy(SlotView view) => !Rests(view)
        && (!view.IsGood || (view.Going.Count > 0 && view.Up.Count == 0) || view.Up.Exists(IsUnsure));

    private bool IsUnsure(Replica replica) => IsSilent(replica)
        || (IsCurrent(replica) && !(replica.IsServing() && _round.IsPast(_proof.ProvenMs(replica) + _policy.DelayMs)));

    // The replica may still run on a node that is silent or down, but clients do not reach it.
    private bool IsSilent(Replica replica) => _round.State.Nodes.GetValueOrDefault(replica.NodeId)
        is { Status: NodeStatus.NodeDown } or { SilentSinceMs: > 0 };

    /// <summary>Returns when the slot began to try the current spec. Its next replica stores this time, so that the
    /// deadline applies to all attempts together. The time begins anew if an earlier version came back. It also begins
    /// anew if the last replica served, and was then stopped or lost without a failure.</summary>
    public long BegunMs(SlotView view) =>
        All(view).MaxBy(r => r.CreatedRevision) is { } last && IsCurrent(last) && !(HasServed(last) && !HasFailed(last)) ? BegunMs(last) : _round.NowMs;

    private static long BegunMs(Replica replica) => replica.BegunMs > 0 ? replica.BegunMs : replica.CreatedMs;

    private static bool HasServed(Replica replica) => replica.RunningMs > 0 && replica.Observed.Health is Health.None or Health.Healthy;

    private static bool HasFailed(Replica replica) =>
        replica.Desired == DesiredState.DesiredRunning && replica.State().IsFinal() && replica.State() != ReplicaState.Orphaned;

    // Returns the time since when the rollout has waited for this slot to serve the new version. If the slot's replica
    // was ready before, this is the time when it stopped being ready. If it was stopped and has no successor yet, this
    // is the present time.
    private long AwaitedSinceMs(SlotView view) => Newest(view) is not { } newest ? _round.NowMs
        : !HasServed(newest) || HasFailed(newest) ? BegunMs(newest)
        : newest.IsHealthy() && newest.Desired == DesiredState.DesiredRunning ? Math.Max(BegunMs(newest), newest.NotReadyMs)
        : _round.NowMs;

    /// <summary>Returns when the rollout last made progress. A replica of the new version that begins to run is
    /// progress, unless it failed. It still counts if it was stopped later.</summary>
    private long ProgressMs(List<SlotView> views) =>
        views.SelectMany(All).Where(r => IsCurrent(r) && r.FailuresInRow == 0 && (r.IsLive() || !RestartRule.IsFailure(r, _service.Spec.Restart)))
            .Select(r => r.RunningMs).Append(Math.Max(_service.Rollout.StartedMs, _service.Rollout.ResumedMs)).Max();

    // Returns the newest replica of the slot, but prefers those of the current spec. A replica of the old version can
    // be newer, because it is restarted if it ends while its successor waits for an image.
    private Replica? Newest(SlotView view) =>
        view.Successor ?? view.Up.LastOrDefault(IsCurrent) ?? All(view).MaxBy(r => r.CreatedRevision);

    private static IEnumerable<Replica> All(SlotView view) => view.Ended.Concat(view.Going).Concat(view.Up);

    private bool AreTooMany(IReadOnlyCollection<SlotView> troubled) =>
        _policy.FailureAction != FailureAction.Continue && (long)troubled.Count * Millionths > (long)_policy.MaxFailurePpm * _slots;

    private string Reason(IReadOnlyCollection<SlotView> troubled) =>
        OverlapAdvice.Suits(_service, _round.State.ReplicasOf(_service.Id).All)
            ? OverlapAdvice.AddTo(DescribeFailure(troubled), _service) : DescribeFailure(troubled);

    private string DescribeFailure(IReadOnlyCollection<SlotView> troubled)
    {
        if (troubled.Count == 0)
            return _stray ?? $"no replica became ready within {Amount.Seconds(Deadline)}"
                + ((_block ?? _failingJob) is { } cause ? $", because {cause}" : "");
        var (view, more) = (troubled.MinBy(v => v.Number)!, troubled.Count - 1);
        var ended = view.Ended.LastOrDefault(r => IsCurrent(r) && IsFailure(r));
        return string.Create(CultureInfo.InvariantCulture, $"{_service.Name}.{view.Number} failed: {(ended is null ? "its node was lost" : RestartRule.Reason(ended))}")
            + (more > 0 ? string.Create(CultureInfo.InvariantCulture, $" (and {more} more)") : "");
    }

    // The new version of a server has failed if it ends, even with 0 and a policy that leaves it there.
    private bool IsFailure(Replica ended) => RestartRule.IsFailure(ended, _service.Spec.Restart)
        || (IsJudged && !_service.IsRollback() && ended.Desired == DesiredState.DesiredRunning
            && ended.IsDone(_service.Spec) && !ReplicaLimits.RunsToItsEnd(_round.State, _service)
            && (_service.Spec.HasClients()
                || _service.WasServer(_round.State.ReplicasOf(_service.Id).Slot(ended.Slot).All)));

    private bool IsCurrent(Replica replica) => replica.SpecRevision == _service.SpecRevision;
}

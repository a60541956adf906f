using Orchestrator.Model.Changes;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Reconciling;

/// <param name="Operations">The operations to propose, all in one change. The list is empty if there is nothing to
/// do.</param>
/// <param name="NextWakeMs">The time to reconcile again even if nothing changes, for example because a replica's
/// back-off ends.</param>
public sealed record ReconcileResult(IReadOnlyList<Operation> Operations, long? NextWakeMs);

/// <summary>Compares the desired state with the observed one, and returns the operations that bring them together. The
/// result depends only on the state, and not on earlier calls. After the operations are applied, a second call finds
/// nothing to do, with two exceptions. There may have been too many operations for one change, and rebalancing waits
/// until all else is done.</summary>
public static class Reconciler
{
    /// <summary>After this many operations no further service is checked, because a change cannot contain many more.
    /// The next reconciliation does the rest.</summary>
    private const int OperationsEnough = 20_000;

    private const int LooksMax = 8;

    /// <param name="state">The state to reconcile.</param>
    /// <param name="nowMs">The leader's clock, Unix milliseconds.</param>
    /// <param name="seed">A different number for each call, because the ids of new replicas come from it.</param>
    public static ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed)
    {
        var result = DecideOnce(state, nowMs, seed);
        // One decision can make another one possible or impossible, for example by taking the last room on a node. So
        // further passes check the state that the operations lead to.
        for (var look = 2UL; look <= LooksMax && result.Operations.Count is > 0 and < OperationsEnough; look++)
        {
            if (After(state, nowMs, result.Operations) is not { } next)
                break;
            var more = DecideOnce(next, nowMs, seed + look);
            if (more.Operations.Count == 0)
                return result with { NextWakeMs = more.NextWakeMs };
            var all = new Decisions([.. result.Operations, .. more.Operations]).Operations;
            if (After(state, nowMs, all) is null)
                break;
            result = new(all, more.NextWakeMs);
        }
        return result;
    }

    /// <summary>Returns the state after these operations, applied as one change, or null if the state refuses the
    /// change.</summary>
    private static ClusterState? After(ClusterState state, long nowMs, IReadOnlyList<Operation> operations)
    {
        var change = new Change { NowMs = nowMs, Operations = { operations } };
        var (next, result) = state.Apply(change, state.Revision + 1, state.Term);
        return result.Refusal is null ? next : null;
    }

    private static ReconcileResult DecideOnce(ClusterState state, long nowMs, ulong seed)
    {
        var round = Begin(state, nowMs, seed);
        foreach (var service in round.State.Unsettled.Select(id => round.State.Services[id]).OrderByDescending(s => s.Spec.Priority))
            if (round.Count < OperationsEnough)
                ReconcileService(round, service);
        round.PlaceAll();
        // These moves choose nodes by the state, so they wait for a pass in which nothing else takes room.
        if (round.Operations.Count == 0)
            Rescues.Run(round);
        if (round.Operations.Count == 0)
            Evacuations.Run(round);
        if (round.Operations.Count == 0)
            Reliefs.Run(round);
        if (round.Operations.Count == 0)
            Spreading.Run(round);
        if (state.Cluster?.Rebalance == true)
            Rebalancing.Run(round);
        return new(round.Operations, round.WakeMs);
    }

    /// <summary>Begins with the operations that are due by the clock, such as runs of jobs. All other decisions are
    /// made for the state after them.</summary>
    private static Round Begin(ClusterState state, long nowMs, ulong seed)
    {
        var due = new DueRuns(state, nowMs).Operations();
        var (next, result) = due.Count == 0 ? (state, null) : state.Apply(new() { NowMs = nowMs, Operations = { due } }, state.Revision + 1, state.Term);
        var round = new Round(result?.Refusal is null ? next : state, nowMs, seed);
        foreach (var operation in result is { Refusal: null } ? due : [])
            round.Do(operation);
        if (next.Timetable.NextMs(nowMs) is { } wakeMs)
            round.WakeAt(wakeMs);
        return round;
    }

    /// <summary>Brings one service to the state that its spec asks for.</summary>
    /// <param name="round">The reconciliation that collects the operations.</param>
    /// <param name="service">The service.</param>
    /// <param name="isRolledBack">True if this reconciliation rolled the service back. The state still has the service
    /// with the spec from before the rollback.</param>
    internal static void ReconcileService(Round round, Service service, bool isRolledBack = false)
    {
        if (service is { Run: not null, Removing: false })
            new RunRound(round, service).Run();
        else if (service.Handover is not null)
            HandoverRound.Run(round, service);
        else if (service.IsAsleep())
            SleepRound.Run(round, service);
        else if (BlockedRound.FindStandIn(round.State, service) is { } standIn)
            BlockedRound.Run(round, service, standIn);
        // A server of an earlier release may have started a blue-green rollout although both versions write to the same
        // files. They must not run at once, so this service is updated in the normal way.
        else if (service is { Removing: false, Stopped: false, Rollout.WithoutTraffic.Count: > 0 }
            && !SoleUse.IsNeededBy(service.Spec))
            new BlueGreenRound(round, service, isRolledBack).Run();
        else
            new ServiceRound(round, service, round.State.ReplicasOf(service.Id), isRolledBack).Run();
    }
}

using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>The time between the crashes of a program and its next starts doubles, up to a minute. A long run resets
/// it, and so does a wanted stop. The containers tell how long a program has run.</summary>
internal sealed class BackOff(SimulatedCluster cluster) : Invariant(cluster)
{
    private const long SecondDelayMs = 200, LongestMs = 60_000, DefaultWindowMs = 30_000;

    // The newest attempt of each version in each slot.
    private readonly Dictionary<(string ServiceId, int Slot, ulong SpecRevision), Attempt> _newest = [];
    private readonly Dictionary<string, Attempt> _attempts = [];

    // A report can arrive between a decision and its change.
    private readonly Dictionary<string, ClusterState> _decidedOn = [];

    // An edit of the policy applies to running replicas, so the law takes the mildest one that a service has had.
    private readonly Dictionary<string, HashSet<RestartPolicy>> _policies = [];

    // The leader's clock minus the true time, for each change.
    private readonly List<(long AtMs, long AheadMs)> _clocks = [];

    public override void Reconciled(ClusterState state, long nowMs, ReconcileResult result)
    {
        foreach (var created in FindCreated(result.Operations))
            _decidedOn[created.Id] = state;
    }

    public override void Applied(ClusterState before, LogEntry entry)
    {
        if (entry.Result.Refusal is not null || entry.Change.NowMs == 0)
            return;
        _clocks.Add((Cluster.Time.NowMs, entry.Change.NowMs - Cluster.Time.NowMs));
        foreach (var created in FindCreated(entry.Change.Operations))
            Add(created, _decidedOn.GetValueOrDefault(created.Id, before), entry);
    }

    public override void Started(SimulatedMachine machine, Assignment assignment)
    {
        // A node that restarts a program without servers has its own delays, which `LonePrograms` checks.
        if (_attempts.GetValueOrDefault(assignment.ReplicaId) is not { } attempt || attempt.Run is not null)
            return;
        attempt.Run = machine.Containers[assignment.ReplicaId];
        var policies = _policies[assignment.ServiceId];
        var crashes = attempt.CountCrashesBefore(policies.Min(WindowOf));
        if (crashes == 0 || attempt.Earlier!.Run!.EndedMs is not { } endedMs || HasMovedWithData(attempt, machine))
            return;
        var waitedMs = machine.BootMs - endedMs;
        if (waitedMs + MeasureClockJump(endedMs) < policies.Min(policy => DelayOf(policy, crashes)))
            throw Violation($"{assignment.ReplicaId} starts {waitedMs} ms after crash {crashes} in a row");
    }

    private static IEnumerable<Replica> FindCreated(IEnumerable<Operation> operations) =>
        operations.Select(operation => operation.CreateReplica).OfType<Replica>();

    // A new place for the data may be the cure, so it ends the wait.
    private static bool HasMovedWithData(Attempt attempt, SimulatedMachine machine) =>
        attempt.Earlier!.Run!.Assignment.Spec.Container.Mounts.Count > 0
        && !machine.Containers.ContainsKey(attempt.Earlier.Id);

    private static long WindowOf(RestartPolicy policy) => policy.WindowMs > 0 ? policy.WindowMs : DefaultWindowMs;

    private static long DelayOf(RestartPolicy policy, int crashes) => crashes switch
    {
        0 => 0,
        1 => policy.DelayMs,
        2 when policy.DelayMs == 0 => SecondDelayMs,
        _ => Math.Min(LongestMs, 2 * DelayOf(policy, crashes - 1)),
    };

    private long MeasureClockJump(long sinceMs)
    {
        var clocks = _clocks.Where(each => each.AtMs >= sinceMs).Select(each => each.AheadMs).DefaultIfEmpty().ToList();
        return clocks.Max() - clocks.Min();
    }

    private void Add(Replica created, ClusterState before, LogEntry entry)
    {
        if (entry.State.Services.GetValueOrDefault(created.ServiceId) is not { } service)
            return;
        var policies = _policies[service.Id] = _policies.GetValueOrDefault(service.Id) ?? [];
        policies.Add(service.Spec.Restart ?? new RestartPolicy());
        policies.Add(service.SpecOf(created).Restart ?? new RestartPolicy());
        var key = (created.ServiceId, created.Slot, created.SpecRevision);
        var last = before.ReplicasOf(created.ServiceId).Slot(created.Slot).Newest;
        var attempt = _newest[key] = _attempts[created.Id] = new Attempt(created.Id, _newest.GetValueOrDefault(key));
        attempt.IsRestart = last is { Desired: DesiredState.DesiredRunning } && last.Id == attempt.Earlier?.Id
            && last.State() is ReplicaState.Failed or ReplicaState.Complete
            && !(service.HasNoTraffic() && last.CreatedMs < service.Rollout.StartedMs);
        foreach (var ended in before.ReplicasOf(created.ServiceId).Slot(created.Slot).All)
            if (ended is { Desired: DesiredState.DesiredRunning, Observed: { StartedMs: > 0, FinishedMs: > 0 } end })
                _attempts.GetValueOrDefault(ended.Id)?.ReportedMs = end.FinishedMs - end.StartedMs;

        var sinceLongRun = attempt.Before.TakeWhile(each => !each.HasEndedAfter(policies.Max(WindowOf))).Count();
        var most = FollowsWantedStop(before, created) ? 0 : Math.Min(attempt.Before.Count(), sinceLongRun + 1);
        var waitMs = Math.Max(0, created.NotBeforeMs - entry.Change.NowMs);
        if (created.FailuresInRow > most || waitMs > policies.Max(policy => DelayOf(policy, most)))
            throw Violation($"{created.Id} waits {waitMs} ms for {created.FailuresInRow} failures in a row, "
                + $"although the machines have seen at most {most}");
    }

    private static bool FollowsWantedStop(ClusterState before, Replica created) =>
        before.ReplicasOf(created.ServiceId).Slot(created.Slot).All
            .Where(replica => replica.SpecRevision == created.SpecRevision).ToList() is [.., var last] own
        && last.State() == ReplicaState.Shutdown && last.Desired == DesiredState.DesiredShutdown && last.RunningMs > 0
        && !own.Exists(replica => replica.IsLive());
}

using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;
using Orchestrator.Simulation.Faults;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>When the verdict on a change is "up", the machines really run what was asked.</summary>
internal sealed class TrueVerdicts(SimulatedCluster cluster) : Invariant(cluster)
{
    // After the failures, agents need this time to find the leader and to report.
    private const long ReportMs = 20_000;
    private const long WatchMs = 5000;

    private readonly Dictionary<string, Waiter> _waiters = [];
    private readonly Dictionary<string, Start> _starts = [];
    private readonly HashSet<(string ServiceId, ulong SpecRevision)> _withoutSlots = [];

    // The cluster measures a monitor by the leader's clock, which a fault or an election can put forward.
    private readonly List<(ulong Revision, long AheadMs)> _clocks = [];

    public override void Started(SimulatedMachine machine, Assignment assignment) =>
        _starts[assignment.ReplicaId] = new Start(
            machine, assignment, Cluster.Log.Newest.Replicas.GetValueOrDefault(assignment.ReplicaId)?.SpecRevision ?? 0,
            Cluster.Time.NowMs);

    public override void Applied(ClusterState before, LogEntry entry)
    {
        NoteRolloutsWithoutSlots(entry);
        if (Cluster.ChangesStacks && entry.Change.NowMs > 0)
            _clocks.Add((entry.Revision, entry.Change.NowMs - Cluster.Time.NowMs));
        if (!Cluster.ChangesStacks || entry.Result.Refusal is not null || entry.Result.Revision != entry.Revision
            || entry.Change.RequestId.Length == 0 || StackOf(entry.Change.Operations[^1]) is not { } stack)
            return;
        var change = new AppliedChange(entry.Revision, entry.Change.Operations[^1].PutStack?.Spec);
        var judge = new StackJudge(stack, change, limit: null, StackJudge.UsualSettle);
        _waiters[stack] = new Waiter(judge, change, Cluster.Time.NowMs);
    }

    public override void Check()
    {
        var state = Cluster.Log.Newest;
        foreach (var (stack, waiter) in _waiters.ToList())
        {
            var waited = TimeSpan.FromMilliseconds(Cluster.Time.NowMs - waiter.SinceMs);
            var verdict = waiter.Judge.Judge(Cluster.Rules.Watched(state, stack), waited);
            if (verdict.State != VerdictState.Waiting)
                _waiters.Remove(stack);
            var services = state.Services.Values.Where(s => s.Stack == stack && s is { Removing: false, Run: null });
            foreach (var service in services.Where(_ => verdict.State == VerdictState.Up))
                if (FindLie(state, service, waiter, verdict) is { } lie)
                    throw Violation($"change {waiter.Change.Revision} is called up, but {service.Id} {lie}; it has "
                        + string.Join(", ", state.ReplicasOf(service.Id).All.Select(Describe)));
        }
    }

    private static string Describe(Replica replica) => $"{replica.Id} in slot {replica.Slot}, {replica.State()} on "
        + $"'{replica.NodeId}' with revision {replica.SpecRevision}";

    private static string? StackOf(Operation operation) => operation.PutStack?.Spec.Name
        ?? operation.ChangeAccounts?.UpdatePolicy?.Stack ?? operation.SwitchStack?.Name
        ?? (operation.UpdateImage?.ServiceId ?? operation.SteerRollout?.ServiceId ?? operation.ScaleService?.ServiceId)
            ?.Split('/')[0];

    private string? FindLie(ClusterState state, Service service, Waiter waiter, Verdict verdict)
    {
        if (service.Stopped || service.HasNoTraffic() || service.Rollout.State == RolloutState.RolloutPaused)
            return service.IsAsleep() || AskedSlots.Of(state, service).Count == 0 ? null
                : "is stopped, paused or without traffic";
        if (service.IsAsleep())
            return null;
        var asked = waiter.Change.SpecOf(service.Name) ?? service.Spec;
        return AskedSlots.Of(state, service).All.Where(slot => !state.ReplicasOf(service.Id).Slot(slot).All
                .Any(replica => IsTrue(state, service, replica, asked.Container)))
            .Where(slot => !HasEndedWell(service, state.ReplicasOf(service.Id).Slot(slot).All))
            .Select(slot => $"has nothing of {asked.Container.Image} in slot {slot}").FirstOrDefault()
            ?? FindUnwatched(state, service, waiter)
            ?? (IsWarnedOf(service, verdict) ? null : FindOutage(state, service));
    }

    // Without `monitor`, an end with 0 fails no update, unless another version has had the slot since then.
    private static bool HasEndedWell(Service service, IEnumerable<Replica> slot) => service.Rests(slot)
        || (service.PolicyOfRollout().MonitorMs == 0
            && slot.Where(replica => !replica.IsLive() || replica.SpecRevision != service.SpecRevision)
                .MaxBy(replica => replica.CreatedRevision) is { } last
            && last.SpecRevision == service.SpecRevision && last.State() == ReplicaState.Complete);

    // A server may end with 0. That is up for an apply, which must then warn of the outage.
    private static bool IsWarnedOf(Service service, Verdict verdict) =>
        verdict.Warnings.Any(warning => warning.StartsWith($"{service.Id} is down", StringComparison.Ordinal));

    private string? FindOutage(ClusterState state, Service service) =>
        Cluster.Rules.Findings(state, Cluster.Time.NowMs + _clocks[^1].AheadMs)
            .Where(finding => finding.Outage && finding.About == service.Id)
            .Select(finding => $"has an outage: {finding.Problem}").FirstOrDefault();

    private bool IsTrue(ClusterState state, Service service, Replica replica, ContainerSpec asked)
    {
        if (_starts.GetValueOrDefault(replica.Id) is not { } start || start.Assignment.Spec.Container is var real
            && (real.Image, real.ImageDigest) != (asked.Image, asked.ImageDigest))
            return false;
        var isRunning = start.Machine.Containers.GetValueOrDefault(replica.Id)?.State == ContainerState.Running;
        if (replica.State() == ReplicaState.Complete)
            return service.Spec.IsJob() && !isRunning;
        return replica.IsServing() && (replica.OneAttempt || Oracle.Allows(service.Spec, state.Nodes[replica.NodeId]))
            && start.Assignment.Spec.Container.Isolation >= state.Accounts.DemandsOn(service.Stack).Isolation
            && (isRunning || !IsAllReported || SimulatedProgram.KindOf(asked.Image) != SimulatedProgram.Good);
    }

    private bool IsAllReported =>
        Cluster.Time.NowMs - Cluster.CalmSinceMs >= ReportMs && !OutageStory.IsPlayedIn(Cluster);

    private string? FindUnwatched(ClusterState state, Service service, Waiter waiter)
    {
        var isWatched = service is { History.Count: > 0, Spec.Container: { Healthcheck: null, Probes: null } }
            && !state.ReplicasOf(service.Id).Slots.Values.Any(slot => HasEndedWell(service, slot.All));
        var monitorMs = service.Spec.Update is { MonitorMs: > 0 } policy ? policy.MonitorMs : isWatched ? WatchMs : 0;
        if (service.SpecRevision != waiter.Change.Revision || service.Spec.IsJob()
            || _withoutSlots.Contains((service.Id, service.SpecRevision)))
            return null;
        var starts = _starts.Values.Where(each => each.Assignment.ServiceId == service.Id
            && each.SpecRevision == service.SpecRevision).Select(each => Cluster.Time.NowMs - each.AtMs).ToList();
        var clocks = _clocks.Where(each => each.Revision >= service.SpecRevision).Select(each => each.AheadMs).ToList();
        return starts.Count > 0 && starts.Max() + (clocks.Max() - clocks.Min()) < monitorMs
            ? $"has run for only {starts.Max()} ms of its monitor of {monitorMs} ms" : null;
    }

    // A rollout without any slot is complete at once, such as that of a global service whose nodes are down or drained.
    private void NoteRolloutsWithoutSlots(LogEntry entry)
    {
        foreach (var rollout in entry.Change.Operations.Select(operation => operation.SetRollout))
            if (rollout is { State: RolloutState.RolloutComplete }
                && entry.State.Services.GetValueOrDefault(rollout.ServiceId) is { } service
                && AskedSlots.Of(entry.State, service).Count == 0)
                _withoutSlots.Add((service.Id, rollout.SpecRevision));
    }

    private sealed record Waiter(StackJudge Judge, AppliedChange Change, long SinceMs);

    private sealed record Start(SimulatedMachine Machine, Assignment Assignment, ulong SpecRevision, long AtMs);
}

using Orchestrator.Model.Endpoints;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Status;

/// <summary>Judges a service whose replicas are meant to keep running.</summary>
internal static class ServerProgress
{
    private const int CrashesOfLoop = 5;
    private const string Misplaced = "a replica still runs on a node that the constraints forbid";
    private const string Unreachable = "a replica is on a node that does not answer";

    /// <param name="status">The state of the service.</param>
    /// <param name="newest">The newest replica of the current version in each slot.</param>
    /// <param name="replicas">All replicas of the stack.</param>
    /// <param name="waiting">The time that the command has waited.</param>
    /// <param name="change">The change for which the command waits.</param>
    public static ServiceProgress Of(
        ServiceStatus status, List<Replica> newest, IEnumerable<Replica> replicas, WaitSoFar waiting,
        AppliedChange change)
    {
        var service = status.Service;
        if (service.IsAsleep())
            return new ServiceProgress(service.Name, 0, 0, Outcome.Up, "sleeping", null);
        var missing = newest.FindAll(r => !r.IsServing() && !r.IsDone(service.Spec));
        var done = newest.Count(r => r.IsDone(service.Spec));
        var good = Math.Min(status.Asked - status.Lacking, status.Running - status.Misplaced + done);
        var found = new ServiceProgress(service.Name, good, status.Asked, Outcome.Up, "", null)
        {
            Serving = status.Serving,
        };
        if (FindPersonalWait(status, found, missing) is { } personal)
            return personal;
        if (FindUnserved(status, found, newest, waiting) is { } unserved)
            return unserved;
        if (FindDataWait(service, found, replicas, waiting) is { } moving)
            return moving;
        if (missing.Count > 0 && good + missing.Count >= status.Asked && !service.HasNoTraffic()
            && !service.IsPausedByFailure() && !service.Spec.HasClients()
            && missing.TrueForAll(replica => service.HasWorked(SlotOf(replica, replicas))))
            return found with
            {
                Good = status.Asked,
                Detail = "it waits for its next run",
                Warning = WarnOfLoop(status, missing, replicas),
            };
        if (FirstHealthDeadline.Judge(status, missing, waiting) is { } late)
            return late with { Good = good };
        // Without `monitor`, a replica may fail until the services that it needs are there. A pause from before the
        // change says nothing about the change, which may be the cure.
        if (service.IsPausedByFailure() && service.Spec.Update?.MonitorMs > 0
            && service.SpecRevision >= change.Revision)
            return found with
            {
                Outcome = Outcome.Failed,
                Culprit = LastFailed(service, replicas) ?? missing.FirstOrDefault(),
                Detail = $"the rollout is paused: {ReplicaText.OneLine(service.Rollout.Message)}",
            };
        if (good >= status.Asked && status.Misplaced == 0 && !service.HasNoTraffic())
            return service.IsOnTrial() && !(waiting.IsLong && AwaitsOnlyStops(service, replicas))
                ? WhileWatched(service, found, newest, waiting) : found with { Detail = WarnOfPorts(newest) };
        if (missing.Count > 0 && missing.TrueForAll(each => each.FailuresInRow == 0 && PortReports.IsWaiting(each)))
            return Lacking(found, missing, service.Spec, waiting) with { Outcome = Outcome.Working };
        var failsOver = missing.Exists(next => AwaitsFailover(next, service.Spec, replicas));
        return missing.Count == 0 && status.Misplaced + status.Unreachable > 0
            ? found with { Outcome = Outcome.Waiting, Detail = status.Misplaced > 0 ? Misplaced : Unreachable }
            : Lacking(found, missing, service.Spec, failsOver ? waiting with { Waited = TimeSpan.Zero } : waiting);
    }

    /// <summary>Names the replica that best explains why the service is not up.</summary>
    public static ServiceProgress Lacking(
        ServiceProgress found, List<Replica> missing, ServiceSpec spec, WaitSoFar waiting)
    {
        var hopeless = missing.Find(replica => IsHopeless(replica, spec, waiting));
        var culprit = hopeless ?? missing.MaxBy(Badness);
        return found with
        {
            Outcome = hopeless is null ? Outcome.Waiting : Outcome.Failed,
            Culprit = culprit,
            Detail = ServiceProgress.Words(culprit, missing.Count),
        };
    }

    // Such a service has all that it asks for, but its clients get no answer.
    private static ServiceProgress? FindUnserved(
        ServiceStatus status, ServiceProgress found, List<Replica> newest, WaitSoFar waiting)
    {
        var spec = status.Service.Spec;
        if (status is { Asked: 0, Serving: 0, Service: { Spec.Mode: ServiceMode.Global, Rollout.Skipped: false } }
            && !spec.IsScheduled() && (spec.HasClients() || status.Away > 0))
            return found with
            {
                Outcome = waiting.IsLong ? Outcome.Failed : Outcome.Waiting,
                Detail = "no active node can run it; `orc status` says why",
            };
        var mustRun = spec.HasClients() || status.Service.IsPausedByFailure();
        return !mustRun || newest.Find(replica => replica.IsDone(spec)) is not { } ended ? null : found with
        {
            Outcome = Outcome.Failed,
            Good = status.Serving,
            Culprit = ended,
            Detail = $"{ReplicaText.Name(ended)} is a server, but has ended with exit code 0; keep the program in the "
                + "foreground, or make the service a job",
        };
    }

    // A copy takes as long as its data needs, and a failed one is soon tried again.
    private static ServiceProgress? FindDataWait(
        Service service, ServiceProgress found, IEnumerable<Replica> replicas, WaitSoFar waiting)
    {
        var held = replicas.FirstOrDefault(replica => replica.ServiceId == service.Id && replica.IsLive()
            && replica.Reason is ReplicaReason.DataMoves or ReplicaReason.DataStays);
        return held is null ? null : found with
        {
            Outcome = held.Reason == ReplicaReason.DataMoves ? Outcome.Working
                : waiting.IsLong ? Outcome.Failed : Outcome.Waiting,
            AwaitsData = true,
            Detail = $"{ReplicaText.Name(held)}: {ReplicaText.OneLine(held.Message)}",
        };
    }

    // Such a replica has no node between the end of the owner's lease and the promotion of the standby.
    private static bool AwaitsFailover(Replica next, ServiceSpec spec, IEnumerable<Replica> replicas) =>
        next.HasNoPlace() && spec.Container?.Mounts.Any(mount => mount.Standby?.MaxLossMs > 0) == true
        && SlotOf(next, replicas).Where(r => r.IsPlaced()).MaxBy(r => r.CreatedRevision)?.State()
            == ReplicaState.Orphaned;

    // A worker may end after each batch, but the pauses between its starts then grow as after crashes.
    private static string WarnOfLoop(ServiceStatus status, List<Replica> missing, IEnumerable<Replica> replicas) =>
        status.Serving == 0 && missing.Exists(next => !status.Service.Rests(SlotOf(next, replicas))
            && (next.FailuresInRow > 1 || next.WhyWaiting() == ReplicaReason.BackOff))
            ? $"{status.Service.Id} is down: its program has ended with exit code 0, and waits for its next start" : "";

    private static IEnumerable<Replica> SlotOf(Replica one, IEnumerable<Replica> replicas) =>
        replicas.Where(replica => (replica.ServiceId, replica.Slot) == (one.ServiceId, one.Slot));

    private static ServiceProgress? FindPersonalWait(ServiceStatus status, ServiceProgress found, List<Replica> missing)
    {
        var service = status.Service;
        if (service.Rollout is { State: RolloutState.RolloutCanary } canary)
            return found with
            {
                Outcome = Outcome.AwaitsCommand,
                Detail = $"{ReplicaText.OneLine(canary.Message)}; to continue the rollout, run "
                    + $"`orc rollout promote {service.Id}`",
            };
        // A replica that has begun to start is not held back by the pause.
        if (service.Rollout is not { Held: true } || missing.Count > 0 || status.Running >= status.Serving)
            return null;
        return found with
        {
            Outcome = Outcome.Paused,
            Detail = $"somebody has paused the rollout; to continue it, run `orc rollout resume {service.Id}`",
        };
    }

    // The rollout stops the last old replica after its watch, and that replica may need hours to finish its work.
    private static bool AwaitsOnlyStops(Service service, IEnumerable<Replica> replicas) =>
        service.Rollout.State == RolloutState.RolloutRunning
        && replicas.Where(r => r.ServiceId == service.Id && r.SpecRevision != service.SpecRevision && r.IsLive())
            .ToList() is [_, ..] old && old.TrueForAll(replica => replica.Desired == DesiredState.DesiredShutdown);

    private static string WarnOfPorts(List<Replica> newest) =>
        newest.Find(replica => replica.Observed?.MissingPorts.Count > 0) is not { } deaf ? ""
            : $"warning: {ReplicaText.Name(deaf)} gets traffic, but {PortReports.Describe(deaf.Observed.MissingPorts)}";

    // All replicas run, but one that crashes after some seconds also runs most of the time.
    private static ServiceProgress WhileWatched(
        Service service, ServiceProgress found, List<Replica> newest, WaitSoFar waiting)
    {
        var restarted = newest.Where(replica => replica.FailuresInRow > 0).MaxBy(replica => replica.FailuresInRow);
        var watched = $"version {service.Version} is still being watched";
        if (restarted is null)
            return found with { Outcome = Outcome.Working, Detail = watched };
        var outcome = service.IsPausedByFailure() ? Outcome.Waiting : Outcome.Working;
        return found with
        {
            Outcome = IsHopeless(restarted, service.Spec, waiting) ? Outcome.Failed : outcome,
            Detail = $"{watched}; {ReplicaText.Name(restarted)} runs again after a failure",
            Culprit = restarted,
        };
    }

    private static Replica? LastFailed(Service service, IEnumerable<Replica> replicas) => replicas
        .Where(r => r.ServiceId == service.Id && r.SpecRevision == service.SpecRevision && JobProgress.IsFailed(r))
        .MaxBy(r => r.CreatedRevision);

    private static bool IsHopeless(Replica replica, ServiceSpec spec, WaitSoFar waiting) =>
        (replica.State() is ReplicaState.Failed or ReplicaState.Rejected && replica.IsGivenUp(spec.Restart))
        || ServiceProgress.HasNoRoom([replica], waiting) || (waiting.IsLong && replica.FailuresInRow >= CrashesOfLoop);

    private static int Badness(Replica replica) => (replica.FailuresInRow * 10)
        + (ReplicaText.Reason(replica).Length > 0 ? 5 : 0) + (replica.State().IsFinal() ? 3 : 0);
}

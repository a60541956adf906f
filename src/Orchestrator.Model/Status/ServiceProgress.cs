using System.Globalization;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Status;

/// <summary>The progress of one service.</summary>
/// <param name="Name">The name of the service.</param>
/// <param name="Good">The number of replicas that serve or are complete.</param>
/// <param name="Asked">The wanted number of replicas.</param>
/// <param name="Outcome">The result so far.</param>
/// <param name="Detail">The state of the other replicas, or an empty string if there are none.</param>
/// <param name="Culprit">The replica that best explains why the service is not up.</param>
public sealed record ServiceProgress(string Name, int Good, int Asked, Outcome Outcome, string Detail, Replica? Culprit)
{
    /// <summary>True for a job. The command waits until a job is complete, and not only until it runs.</summary>
    public bool IsJob { get; init; }

    /// <summary>The number of slots that serve, also with a replica that must be replaced.</summary>
    public int Serving { get; init; }

    /// <summary>Says after a failed update what serves now, and how to go back. Otherwise it is empty.</summary>
    public string Advice { get; init; } = "";

    /// <summary>True if a failed update has left nothing that serves, and a rollback would mend that.</summary>
    public bool NeedsRollback { get; init; }

    /// <summary>Says that a service does not stay up, although that fails nothing. Otherwise it is empty.</summary>
    public string Warning { get; init; } = "";

    /// <summary>True if the counts keep the words of an update, even while no old replica serves.</summary>
    public bool IsUpdate { get; init; }

    /// <summary>True if its volumes must move to another node first.</summary>
    public bool AwaitsData { get; init; }

    /// <summary>True if the wait asks only for the start of the replicas, and more is not yet known.</summary>
    public bool OnlyStarted { get; init; }

    public bool WaitsForPerson => Outcome is Outcome.AwaitsCommand or Outcome.Paused;

    private string State => (IsJob, Outcome) switch
    {
        _ when OnlyStarted => "started",
        (true, _) => "done",
        (_, Outcome.Up or Outcome.AwaitsCommand) => "up",
        _ => Serving > Good || IsUpdate ? $"updated, {Number(Serving)} serving" : "running",
    };

    /// <summary>Returns the progress of all services of a stack.</summary>
    /// <param name="stack">The state of the stack.</param>
    /// <param name="waiting">The time that the command has waited.</param>
    /// <param name="change">The change for which the command waits.</param>
    public static IReadOnlyList<ServiceProgress> Of(WatchStackResponse stack, WaitSoFar waiting, AppliedChange change)
    {
        var services = stack.Services.Where(s => !s.Service.Removing).ToList();
        if (change.Demanded is { } names)
            return [.. services.Where(s => names.Contains(s.Service.Name))
                .Select(s => LimitProgress.Of(s, stack.Replicas, waiting, change))];
        var all = services.ConvertAll(s => s.Service);
        var found = services.Select(s => GivenUp(s, stack.Replicas, change) ?? ReplacedVersion.Of(s, stack, change)
            ?? AfterData(Of(s, stack, waiting, change), waiting, change))
            .Concat(ReplacedVersion.Removed(stack, change)).OrderBy(s => s.Name, StringComparer.Ordinal).ToList();
        if (change.AwaitsOnlyStarts)
            found = new StartProgress(stack, change).Relax(found);
        return AfterJobs(found, all).FindAll(service => change.Judged?.Contains(service.Name) != false);
    }

    public string Describe(bool withDetail) =>
        $"{Good}/{Asked} {State}"
        + (withDetail && Detail.Length > 0 ? $"; {Detail}" : "");

    private static ServiceProgress Of(
        ServiceStatus status, WatchStackResponse stack, WaitSoFar waiting, AppliedChange change)
    {
        var (service, replicas) = (status.Service, stack.Replicas);
        if (service.StopReason.Length > 0)
            return new ServiceProgress(service.Name, 0, 0, Outcome.Failed, service.StopReason, null);
        if (service.Stopped)
            return new ServiceProgress(service.Name, 0, 0, Outcome.AwaitsCommand,
                $"it stays stopped until `orc stack start {service.Stack}`", null);
        if (status.Blocked && !service.IsAsleep())
            return new ServiceProgress(
                service.Name, 0, status.Asked, waiting.IsLong ? Outcome.Failed : Outcome.Waiting,
                FormerConstraints.Describe(service.Spec), null)
            {
                Serving = status.Serving,
            };
        if (status.OldLimits > 0)
            return LimitProgress.Of(status, replicas, waiting, change);
        // Look only at the newest replica of each slot, such as "web.1", because older ones are being replaced.
        var newest = replicas.Where(r => r.ServiceId == service.Id && r.SpecRevision == service.SpecRevision
            && (r.Slot <= status.Asked || service.Spec.Mode == ServiceMode.Global))
            .GroupBy(r => r.Slot).Select(slot => slot.MaxBy(r => (r.CreatedRevision, r.Revision))!).OrderBy(r => r.Slot)
            .ToList();
        if (!JobProgress.IsAwaited(service, stack) && !change.Completing.Contains(service.Name))
            return ServerProgress.Of(status, newest, replicas, waiting, change) with
            {
                Advice = AdviseOf(service, replicas),
                NeedsRollback = FindWayBack(service) is not null && !IsServed(service, replicas),
            };
        var job = JobProgress.Of(status, newest, replicas, waiting);
        return job.Outcome == Outcome.Up && service.Name == stack.CleaningJob
            ? job with { Outcome = Outcome.Working, Detail = "the routes are being opened" } : job;
    }

    private static string AdviseOf(Service service, IEnumerable<Replica> replicas) =>
        FindWayBack(service) is not { } good ? ""
            : $"{service.Id} {(IsServed(service, replicas) ? "still serves" : "is down")}; `orc rollback {service.Id}` "
                + $"returns it to version {Number(good.Version)}";

    private static ServiceVersion? FindWayBack(Service service) =>
        service.IsUnderWay() && !service.IsRollback() ? service.LastGood() : null;

    private static bool IsServed(Service service, IEnumerable<Replica> replicas) => replicas.Any(r =>
        r.ServiceId == service.Id && r.IsServing() && r is { FailuresInRow: 0, Desired: DesiredState.DesiredRunning });

    // A copy takes as long as its data needs. A reason from before the change may be that of the last attempt.
    private static ServiceProgress AfterData(ServiceProgress found, WaitSoFar waiting, AppliedChange change) =>
        found switch
        {
            { Outcome: Outcome.Waiting, Culprit.Reason: ReplicaReason.PreviewData } =>
                found with { Outcome = Outcome.Working },
            { Outcome: Outcome.Waiting, Culprit: { Reason: ReplicaReason.PreviewBlocked } blocked }
                when blocked.Revision >= change.Revision || waiting.IsLong => found with { Outcome = Outcome.Failed },
            _ => found,
        };

    /// <summary>Returns a failure if the cluster has rolled back the version that this change created. It names a
    /// replica of that version that failed. Returns null if the version was not rolled back.</summary>
    private static ServiceProgress? GivenUp(ServiceStatus status, IEnumerable<Replica> replicas, AppliedChange change)
    {
        var service = status.Service;
        if (change.LeftVersion(service) is not { Message.Length: > 0 } version)
            return null;
        var culprit = replicas.Where(r => r.ServiceId == service.Id && r.SpecRevision == version.SpecRevision
            && r.State() is ReplicaState.Failed or ReplicaState.Rejected)
            .OrderBy(r => r.Slot).FirstOrDefault();
        var detail =
            $"version {Number(version.Version)} was rolled back to {Number(service.Version)}: "
            + $"{ReplicaText.OneLine(version.Message)}";
        return new ServiceProgress(service.Name, status.Running, status.Asked, Outcome.Failed, detail, culprit)
        {
            Serving = status.Serving,
        };
    }

    /// <summary>Services that depend on a running job cannot start before the job is complete. So their outcome is
    /// changed from Waiting to Working. Otherwise the command's time limit for waiting services would end before the
    /// job.</summary>
    private static List<ServiceProgress> AfterJobs(List<ServiceProgress> found, IEnumerable<Service> stack)
    {
        var needs = stack.ToDictionary(s => s.Name, s =>
            s.Spec.DependsOn.Select(d => d.Service).ToList(), StringComparer.Ordinal);
        var working = found.Where(s => s is { IsJob: true, Outcome: Outcome.Working }).Select(s => s.Name)
            .ToHashSet(StringComparer.Ordinal);
        bool IsNext(ServiceProgress s) =>
            s.Outcome == Outcome.Waiting && !working.Contains(s.Name) && needs[s.Name].Exists(working.Contains);
        while (working.Count > 0 && found.Find(IsNext) is { } next)
            working.Add(next.Name);
        return found.ConvertAll(s =>
            s.Outcome == Outcome.Waiting && working.Contains(s.Name) ? s with { Outcome = Outcome.Working } : s);
    }

    public static bool HasNoRoom(IEnumerable<Replica> replicas, WaitSoFar waiting) =>
        waiting.IsLong && replicas.Any(r => r.HasNoPlace());

    /// <summary>Describes a replica that is not up yet and the number of others, such as "web.1 preparing: pulls the
    /// image (and 2 more)".</summary>
    public static string Words(Replica? replica, int missing)
    {
        if (replica is null)
            return "";
        var reason = ReplicaText.OneLine(ReplicaText.Reason(replica));
        return $"{ReplicaText.Name(replica)} {ReplicaText.State(replica)}{(reason.Length > 0 ? $": {reason}" : "")}"
            + (missing > 1 ? $" (and {missing - 1} more)" : "");
    }

    private static string Number(int number) => number.ToString(CultureInfo.InvariantCulture);
}

using System.Globalization;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Status;

/// <summary>Computes the progress of a job while `orc apply` waits for it. The job is done when all of its replicas
/// have completed.</summary>
public static class JobProgress
{
    private const int FailuresOfLoop = 5;

    /// <summary>Returns whether the command waits until this service has ended. It waits for jobs in the compose file,
    /// and for services on whose completion another one depends. It does not wait for other services with `restart:
    /// on-failure`, because they may be meant to run all the time.</summary>
    public static bool IsAwaited(Service service, IEnumerable<Service> stack) =>
        !service.Spec.IsScheduled() && service.Spec.IsJob()
        && (service.Spec.Job is not null || stack.Any(other => service.IsStepOf(other.Spec)));

    /// <summary>Also includes the job that cleans the data of a preview, because the routes wait for it.</summary>
    public static bool IsAwaited(Service service, WatchStackResponse stack) => service.Name == stack.CleaningJob
        || IsAwaited(service, stack.Services.Select(status => status.Service).Where(other => !other.Removing));

    /// <summary>Returns the progress of a job.</summary>
    /// <param name="status">The state of the job.</param>
    /// <param name="newest">The newest replica of each slot.</param>
    /// <param name="replicas">All replicas of the stack.</param>
    /// <param name="waiting">The time that the command has waited, and the failures that it has seen.</param>
    public static ServiceProgress Of(
        ServiceStatus status, IReadOnlyList<Replica> newest, IEnumerable<Replica> replicas, WaitSoFar waiting)
    {
        var service = status.Service;
        var done = Math.Min(status.Asked - status.Lacking, newest.Count(r => r.State() == ReplicaState.Complete));
        if (done >= status.Asked)
            return Progress(Outcome.Up, "", null);
        if (newest.FirstOrDefault(r => r.IsGivenUp(service.Spec.Restart)) is { } last)
            return Progress(Outcome.Failed, Failure(last), last);
        if (waiting.IsLong && IsLoop(newest, service, waiting) && LastFailed(service, replicas) is { } failed)
            return Progress(Outcome.Failed, $"{Failure(failed)}; the cluster goes on trying", failed);
        var next = newest.Where(r => !r.State().IsFinal()).MaxBy(r => r.State());
        if (next?.State() == ReplicaState.Running)
            return Progress(Outcome.Working, $"{ReplicaText.Name(next)} runs{Since(waiting.Waited)}", next);
        return Progress(ServiceProgress.HasNoRoom(newest, waiting) ? Outcome.Failed : Outcome.Waiting,
            ServiceProgress.Words(next, 1), next);
        ServiceProgress Progress(Outcome outcome, string detail, Replica? culprit) =>
            new(service.Name, done, status.Asked, outcome, detail, culprit) { IsJob = true };
    }

    public static bool IsFailed(Replica replica) => replica.State() is ReplicaState.Failed or ReplicaState.Rejected
        && replica.Desired == DesiredState.DesiredRunning;

    public static string Failure(Replica failed) =>
        $"{ReplicaText.Name(failed)} failed: {ReplicaText.OneLine(ReplicaText.Reason(failed))}";

    private static Replica? LastFailed(Service service, IEnumerable<Replica> replicas) =>
        replicas.Where(r => r.ServiceId == service.Id && r.SpecRevision == service.SpecRevision && IsFailed(r))
            .MaxBy(r => r.CreatedRevision);

    // Returns whether the job fails again and again. The cluster's count alone is not enough, because it begins again
    // after an attempt that ran for long. So the failures that this command has seen are counted, too.
    private static bool IsLoop(IEnumerable<Replica> newest, Service service, WaitSoFar waiting) =>
        newest.Any(r => r.FailuresInRow >= FailuresOfLoop)
            || waiting.Failures.GetValueOrDefault(service.Name) >= FailuresOfLoop;

    // Returns the waiting time in whole minutes as text. This changes the printed line once a minute, so that the user
    // sees that the command still waits.
    private static string Since(TimeSpan waited) =>
        waited < TimeSpan.FromMinutes(1) ? ""
            : string.Create(CultureInfo.InvariantCulture, $"; {(int)waited.TotalMinutes} m so far");
}

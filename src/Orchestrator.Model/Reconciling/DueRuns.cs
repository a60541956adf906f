using System.Globalization;
using Orchestrator.Model.Jobs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>Decides on the operations that are due at a certain time: they start runs of jobs, and remove ended runs
/// that were kept long enough.</summary>
internal sealed class DueRuns(ClusterState state, long nowMs)
{
    /// <summary>If a job skips missed runs, a run is missed when it would begin later than this after its scheduled
    /// time. Usually the cluster had no leader at that time.</summary>
    private const long LateMs = 60_000;

    public IReadOnlyList<Operation> Operations() => [.. state.Timetable.Due(nowMs).Select(id => state.Services[id]).SelectMany(s => s.Run is null ? Decide(s) : Forget(s))];

    private IEnumerable<Operation> Forget(Service run) => run.Run.FinishedMs > nowMs ? [] : [new() { RemoveService = new() { ServiceId = run.Id } }];

    private IEnumerable<Operation> Decide(Service job)
    {
        // Jobs are checked before their next time only if the leader's clock was set back. The next time was then
        // computed with the wrong clock, and may be too late. So skip it, and the cluster computes it again.
        if (job.Cron.NextMs > nowMs)
            return CronTimes.NextMs(job, nowMs, state.FormatLevel) < job.Cron.NextMs ? [Skip(job, "")] : [];
        var cron = job.Spec.Job.Cron;
        if (state.Cluster is { IsDrill: true })
            return [Skip(job, "suspended: the cluster is a drill")];
        if (job.Stopped)
            return [Skip(job, "suspended: the stack is stopped")];
        if (job.Spec is { Mode: ServiceMode.Replicated, Replicas: 0 })
            return [Skip(job, "suspended: replicas is 0")];
        if (cron.SkipMissed && nowMs - job.Cron.NextMs > LateMs)
            return [Skip(job, string.Create(CultureInfo.InvariantCulture,
                $"missed: the cluster had no leader for {(nowMs - job.Cron.NextMs) / 1000} s"))];
        var active = cron.Overlap == Overlap.Allow ? [] : job.Runs.Select(id => state.Services[id]).Where(IsActive).ToList();
        if ((cron.Overlap, active.Count) is (Overlap.Forbid, > 0) or (Overlap.Queue, > 1))
            return [Skip(job, $"skipped: {active[0].Name} was still running")];
        var start = new StartRun { ServiceId = job.Id, ScheduledMs = job.Cron.NextMs, SpecRevision = job.SpecRevision };
        active.RemoveAll(_ => cron.Overlap == Overlap.Queue);
        return [.. active.Select(run => new Operation { StopRun = new() { RunId = run.Id } }), new() { StartRun = start }];
    }

    private bool IsActive(Service run) => !run.Removing && !run.IsEndedRun() && RunRound.Outcome(state, run) is null;

    private static Operation Skip(Service job, string message) => new() { SkipRun = new() { ServiceId = job.Id, ScheduledMs = job.Cron.NextMs, Message = message } };
}

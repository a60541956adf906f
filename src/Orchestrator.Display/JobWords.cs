using Orchestrator.Model;

namespace Orchestrator.Display;

/// <summary>Describes in words when a scheduled job runs next, and how its last run ended.</summary>
public static class JobWords
{
    /// <summary>Returns text such as "next in 3 m; last succeeded 2 m ago".</summary>
    /// <param name="job">The job.</param>
    /// <param name="services">All services, including the runs of the job.</param>
    /// <param name="clock">The clock, or null for that of this machine.</param>
    public static string Of(Service job, IEnumerable<Service> services, TimeProvider? clock = null)
    {
        var isSuspended = job.Stopped || job.Spec is { Mode: ServiceMode.Replicated, Replicas: 0 };
        var next = isSuspended ? $"suspended, as {(job.Stopped ? "its stack is stopped" : "it has 0 replicas")}"
            : job.Cron is { NextMs: > 0 } cron ? $"next {In(cron.NextMs, clock)}" : "no further run";
        var last = services.Where(s => s.Run is not null && job.Runs.Contains(s.Id)).MaxBy(s => s.CreatedMs);
        var skipped = !isSuspended && job.Cron?.Message is { Length: > 0 } why
            ? $"; {Ago(job.Cron.LastMs, clock)} {Text.OneLine(why)}" : "";
        return next + (last is null ? "" : $"; last {Outcome(last.Run, clock)}") + skipped;
    }

    /// <summary>Returns text such as "succeeded 2 m ago".</summary>
    public static string Outcome(Run run, TimeProvider? clock = null) => run.State switch
    {
        RunState.RunSucceeded => $"succeeded {Ago(run.FinishedMs, clock)}",
        RunState.RunFailed => $"failed {Ago(run.FinishedMs, clock)}: {Text.OneLine(run.Message)}",
        RunState.RunStopped => $"stopped {Ago(run.FinishedMs, clock)}",
        _ => "is running",
    };

    // The leader computed the time of the next run with its own clock. If the clock of this machine is ahead, that time
    // may already have passed here. The text is "in 0 s" then, and not a negative time.
    private static string In(long timeMs, TimeProvider? clock)
    {
        var now = Text.NowMs(clock);
        return $"in {Text.Age(now - Math.Max(0, timeMs - now), clock)}";
    }

    private static string Ago(long timeMs, TimeProvider? clock) => $"{Text.Age(timeMs, clock)} ago";
}

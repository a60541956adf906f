using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Jobs;

namespace Orchestrator.Compose.Services;

/// <summary>Reads the x-orc- keys for jobs, at the service or under deploy.</summary>
internal static class JobReader
{
    public static readonly Dictionary<string, Action<Field, ServiceDraft>> OwnKeys = new()
    {
        ["x-orc-parallelism"] = (f, s) => OfJob(f, s).Parallelism = f.Integer(1) ?? 0,
        ["x-orc-deadline"] = (f, s) => OfJob(f, s).DeadlineMs = ValueReaders.Duration(f) ?? 0,
        ["x-orc-cron"] = ReadCron,
    };

    private static readonly Keys<CronSpec> s_keys = new("x-orc-cron")
    {
        { "schedule", ReadSchedule },
        { "time_zone", (f, c) => c.TimeZone = f.Text("a time zone such as Europe/Berlin") ?? "" },
        { "overlap", (f, c) => c.Overlap = ReadOverlap(f) },
        { "missed", (f, c) => c.SkipMissed = f.OneOf("run", "skip") == "skip" },
        { "keep", (f, c) => c.Keep = f.Integer(1, 100) ?? 0 },
    };

    private static Overlap ReadOverlap(Field field) =>
        Enum.Parse<Overlap>(field.OneOf("forbid", "allow", "replace", "queue") ?? "forbid", ignoreCase: true);

    private static void ReadCron(Field field, ServiceDraft service)
    {
        var cron = (service.Spec.Job ??= new()).Cron = new();
        if (field.IsMapping)
            s_keys.Read(field, cron);
        else
            ReadSchedule(field, cron);
        if (field.IsMapping && field.Entries().All(e => e.Key != "schedule" || e.IsNull))
            field.RefuseKey(
                "has no `schedule`; add the times at which the job runs, such as `schedule: \"30 2 * * *\"`");
        service.Afterwards(() => MakeJob(field, service));
    }

    public static void ReadSchedule(Field field, CronSpec cron)
    {
        cron.Schedule = field.Text("a schedule such as \"30 2 * * *\" or @hourly") ?? "@hourly";
        if (CronSchedule.Parse(cron.Schedule) is (null, var error))
            field.Refuse(error);
    }

    /// <summary>Applies the rules for services with a schedule. Without a restart policy in the file, a failed run is
    /// not repeated before the next scheduled time.</summary>
    public static void MakeJob(Field field, ServiceDraft service)
    {
        field.RefuseIf(service.Spec.Ports.Any(p => p.Published > 0),
            "a service with a schedule does not run all the time, so it cannot publish ports; leave out `ports` or "
            + "`x-orc-cron`");
        if (!service.HasRestart)
            service.Spec.Restart = new() { Condition = RestartCondition.None };
        else if (service.Spec.Restart.Condition == RestartCondition.Any)
            service.Spec.Restart.Condition = RestartCondition.OnFailure;
    }

    private static JobSpec OfJob(Field field, ServiceDraft service)
    {
        // The mode makes the service a job only after all keys were read, and it may stand below this key.
        service.Stack.AtLast(() =>
            field.RefuseIf(!service.Spec.IsJob(),
            "works only for jobs, and this service is not a job; add `deploy.mode: replicated-job`, or leave this key "
            + "out"));
        return service.Spec.Job ??= new();
    }
}

using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Services;

/// <summary>Reads the triggers of an entry under <c>jobs</c>. A job without a schedule has no replicas, so that only
/// <c>orc compose run</c> starts it.</summary>
internal static class TriggerReader
{
    private const int MaxSchedules = 16;

    private static readonly Keys<Triggers> TriggerKeys = new Keys<Triggers>("the triggers of a job")
    {
        { "manual", (f, triggers) => triggers.IsManual = f.Flag() ?? true },
        { "schedule", (f, triggers) => triggers.Schedules.AddRange(f.Items("a list of schedules").Select(ReadCron)) },
    };

    private static readonly Keys<CronSpec> CronKeys = new Keys<CronSpec>("a schedule")
    {
        { "cron", JobReader.ReadSchedule },
        { "timezone", (f, cron) => cron.TimeZone = f.Text("a time zone such as Europe/Berlin") ?? "" },
        { "concurrency", (f, cron) => cron.Overlap = f.OneOf("forbid", "queue") == "queue" ? Overlap.Queue : default },
        { "missed_fires", (f, cron) => cron.SkipMissed = f.OneOf("one", "skip") == "skip" },
    };

    public static void Read(Field field, ServiceDraft service)
    {
        var triggers = new Triggers();
        TriggerKeys.Read(field, triggers);
        field.RefuseIf(triggers.Schedules.Count > MaxSchedules, $"has more than {MaxSchedules} schedules");
        (service.Spec.Job ??= new JobSpec()).Cron = triggers.Schedules.FirstOrDefault();
        if (!triggers.IsManual)
            service.Stack.OnlyScheduled.Add(service.Spec.Name);
        service.Afterwards(() =>
        {
            JobReader.MakeJob(field, service);
            service.Spec.Replicas = triggers.Schedules.Count == 0 ? 0 : service.Spec.Replicas;
        });
        foreach (var (index, cron) in triggers.Schedules.Take(MaxSchedules).Index().Skip(1))
            service.Stack.AtLast(() => AddSchedule(field, service, index + 1, cron));
    }

    private static CronSpec ReadCron(Field item)
    {
        var cron = CronKeys.ReadShort(item, new CronSpec(), "cron");
        item.RefuseIf(cron.Schedule.Length == 0, "has no `cron`; add the times, such as `cron: \"30 2 * * *\"`");
        return cron;
    }

    // A service has one schedule, so each further one gets a copy of the job.
    private static void AddSchedule(Field field, ServiceDraft job, int number, CronSpec cron)
    {
        var copy = new ServiceSpec(job.Spec) { Name = DerivedServices.NameOfSchedule(job.Spec.Name, number) };
        copy.Job.Cron = cron;
        field.Spend(copy.CalculateSize());
        field.RefuseIf(job.Stack.HasService(copy.Name), $"runs as the service {copy.Name}, which exists; rename it");
        job.Stack.Spec.Services.Add(copy);
        PreStartReader.Share(job.Stack, job.Spec.Name, copy.Name, hasSameImage: true);
    }

    private sealed class Triggers
    {
        public bool IsManual { get; set; } = true;

        public List<CronSpec> Schedules { get; } = [];
    }
}

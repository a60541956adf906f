using System.Text;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Compose;

public sealed class JobSectionTests
{
    private const string Jobs = """
        services: { db: { image: db, umask: "0027" } }
        jobs:
          migrate: { image: app, depends_on: [db], triggers: { manual: true } }
          dump:
            image: app
            triggers:
              manual: false
              schedule: ["0 2 * * *", { cron: "@hourly", timezone: Asia/Tokyo, concurrency: queue, missed_fires: skip }]
        """;

    [Fact]
    public void An_apply_starts_no_manual_job_and_each_schedule_has_a_service()
    {
        var result = Load(Jobs);

        var services = result.Spec!.Services.ToDictionary(service => service.Name);
        Assert.Equal((0, RestartCondition.None), (services["migrate"].Replicas, services["migrate"].Restart.Condition));
        Assert.Equal(new CronSpec { Schedule = "0 2 * * *" }, services["dump"].Job.Cron);
        Assert.Equal(
            new CronSpec { Schedule = "@hourly", TimeZone = "Asia/Tokyo", Overlap = Overlap.Queue, SkipMissed = true },
            services["dump-schedule-2"].Job.Cron);
        Assert.Equal(["dump"], result.OnlyScheduled);
    }

    [Fact]
    public void The_printed_file_has_its_jobs_again()
    {
        var printed = Load(Jobs).Document!.ToYaml();

        Assert.Contains("\njobs:\n  migrate:", printed, StringComparison.Ordinal);
        Assert.Equal(Load(Jobs).Spec, Load(printed).Spec);
    }

    [Theory]
    [InlineData("services: { a: { image: a } }\njobs: { a: { image: a } }", "is also the name of a service")]
    [InlineData("services: { a: { image: a } }\njobs: [a]", "a mapping of jobs")]
    [InlineData("jobs: { a: { image: a, triggers: { schedule: [{ timezone: UTC }] } } }", "has no `cron`")]
    public void A_mistake_is_named(string text, string error) =>
        Assert.Contains(error, Assert.Single(Load(text).Errors).Message, StringComparison.Ordinal);

    [Fact]
    public void The_keys_of_a_step_complete_those_of_its_service()
    {
        var step = Load("""
            services:
              web:
                image: web
                environment: { A: a, B: b }
                volumes: ["data:/data", "data:/more"]
                pre_start:
                  - { entrypoint: [init], environment: { B: c }, volumes: ["other:/more"], cap_add: [CHOWN], cpus: 1 }
            volumes: { data: , other: }
            """).Spec!.Services.Single(service => service.Name == "web-pre-start-1");

        Assert.Equal(["a", "c"], step.Container.Environment.Values);
        Assert.Equal(["data", "other"], step.Container.Mounts.Select(mount => mount.Source));
        Assert.Equal(("init", "CHOWN"), (step.Container.Entrypoint.Single(), step.Container.CapAdd.Single()));
        Assert.Equal((1_000_000_000, RestartCondition.OnFailure), (step.Limits.NanoCpus, step.Restart.Condition));
    }

    private static ComposeResult Load(string text) => ComposeLoader.Load(
        "compose.yaml", "/srv/shop", path => path == "compose.yaml" ? new MemoryStream(Encoding.UTF8.GetBytes(text))
            : null, new Dictionary<string, string>());
}

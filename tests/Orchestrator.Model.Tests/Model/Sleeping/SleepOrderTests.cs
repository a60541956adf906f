using Orchestrator.Model;
using Orchestrator.Model.Sleeping;
using Orchestrator.Model.Validation;
using Xunit;
using static Orchestrator.Tests.Model.Sleeping.SleepStory;

namespace Orchestrator.Tests.Model.Sleeping;

public sealed class SleepOrderTests
{
    private readonly SleepStory _story = new SleepStory();

    [Fact]
    public void A_dependency_sleeps_after_its_client_and_wakes_with_it()
    {
        _story.Open.Add("web");
        _story.Apply(Needing(Sleeper("web"), "api"), Needing(Sleeper("api"), "db"), Sleeper("db"));
        _story.Pass(3 * IdleMs);
        Assert.Equal("shop/api stays awake, because web needs it", _story.Plan.Explain(_story["api"]));

        _story.Open.Clear();
        _story.Until("db", SleepPhase.Drowsy);
        Assert.True(_story.Rests("web") && _story.Rests("api"));
        _story.Until(() => _story.Rests("db"));

        _story.Request("web");
        _story.Decide();
        Assert.All(_story.State.Services.Values, service => Assert.Equal(SleepPhase.Waking, service.Sleep.Phase));
        _story.Until(() => _story.Cluster.Live("api").Exists(replica => replica.IsPlaced()));
        Assert.True(_story.Cluster.Live("db").Single().IsServing());
        Assert.False(_story.Cluster.Live("web").Single().IsPlaced());
        _story.Until("web", SleepPhase.Awake);
    }

    [Fact]
    public void A_request_for_a_dependency_leaves_its_client_asleep()
    {
        _story.ApplyAndSleep(Needing(Sleeper("web"), "db"), Sleeper("db"));
        _story.Request("db");
        _story.Until("db", SleepPhase.Awake);
        Assert.True(_story.Rests("web"));
    }

    [Fact]
    public void A_new_client_that_never_sleeps_wakes_its_dependency_for_good()
    {
        _story.ApplyAndSleep(Sleeper("db"));
        _story.Apply(Sleeper("db"), Needing(Specs.Service("web"), "db"));
        _story.Until(() => _story.Cluster.Live("web").Exists(replica => replica.IsPlaced()));
        Assert.True(_story.Cluster.Live("db").Single().IsServing());
        _story.Pass(3 * IdleMs);
        Assert.Equal(SleepPhase.Awake, _story.PhaseOf("db"));
    }

    [Fact]
    public void Each_run_of_a_job_wakes_its_dependency()
    {
        var job = Needing(Specs.Service("report", 1, "once"), "db");
        job.Job = new JobSpec { Cron = new CronSpec { Schedule = "@every 60s" } };
        job.Restart = new RestartPolicy { Condition = RestartCondition.OnFailure };
        _story.ApplyAndSleep(Sleeper("db"), job);
        var runs = _story["report"].LastRun;

        _story.Until(() => _story.Cluster.Live($"report@{runs + 1}").Exists(replica => replica.IsPlaced()));
        Assert.True(_story.Cluster.Live("db").Single().IsServing());
        _story.Until(() => _story.Rests("db"));
    }

    [Fact]
    public void A_finished_migration_is_not_repeated_and_passes_the_wish_on()
    {
        var migrate = Needing(Specs.Service("migrate", 1, "once"), "db");
        migrate.Restart = new RestartPolicy { Condition = RestartCondition.None };
        var web = Needing(Sleeper("web"), "migrate");
        web.DependsOn[0].Condition = DependencyCondition.ServiceCompletedSuccessfully;
        _story.ApplyAndSleep(web, migrate, Sleeper("db"));
        var done = _story.State.ReplicasOf("shop/migrate").All.Single().Id;

        _story.Request("web");
        _story.Until(() => _story.PhaseOf("web") == SleepPhase.Awake && _story.PhaseOf("db") == SleepPhase.Awake);
        Assert.Equal(done, _story.State.ReplicasOf("shop/migrate").All.Single().Id);
    }

    [Fact]
    public void Services_that_need_each_other_sleep_together()
    {
        _story.Open.Add("worker");
        _story.Apply(Sleeper("web"), Needing(Sleeper("worker"), "web").With(spec => spec.Sleep.With.Add("web")));
        _story.Pass(3 * IdleMs);
        Assert.Equal(
            "shop/web stays awake, because it sleeps together with worker", _story.Plan.Explain(_story["web"]));

        _story.Open.Clear();
        _story.Until(() => _story.Rests("web") && _story.Rests("worker"));
        _story.Request("web");
        _story.Until("worker", SleepPhase.Awake);
    }

    [Fact]
    public void A_program_that_has_ended_keeps_nothing_awake()
    {
        var seed = Needing(Sleeper("seed", 1, "once"), "web").With(spec => spec.Sleep.With.Add("web"));
        seed.Restart = new RestartPolicy { Condition = RestartCondition.None };
        _story.Apply(Sleeper("web"), seed);
        _story.Until(() => _story.Rests("web"));
    }

    [Fact]
    public void The_defaults_let_workers_wake_with_the_routes()
    {
        var stack = Specs.Stack(
            "shop", Needing(Specs.Service("web").Route("shop.test"), "db"), Specs.Service("db"),
            Specs.Service("worker"), Specs.Service("mail").With(spec => spec.StaysAwake = true),
            Specs.Service("peers").With(spec => spec.DnsRoundRobin = true),
            Sleeper("own").With(spec => spec.Sleep.With.Add("left-out")));

        SleepDefaults.AddTo(stack, new SleepSpec { AfterMs = 60_000 });

        Assert.Empty(SpecRules.Check(stack));
        Assert.Equal(
            ["web 60000", "db 60000", "worker 60000web", "mail ", "peers ", "own 5000"],
            stack.Services.Select(s => $"{s.Name} {s.Sleep?.AfterMs}{s.Sleep?.With.FirstOrDefault()}"));
    }

    [Fact]
    public void The_defaults_leave_a_stack_awake_that_nothing_would_wake()
    {
        var stack = Specs.Stack("shop", Specs.Service("worker"));
        SleepDefaults.AddTo(stack, new SleepSpec());
        Assert.Null(stack.Services[0].Sleep);
    }

    [Fact]
    public void A_worker_wakes_with_the_other_users_of_its_queue_although_a_monitor_depends_on_it()
    {
        var stack = Specs.Stack(
            "shop", Needing(Specs.Service("web").Route("shop.test"), "queue"), Specs.Service("queue"),
            Needing(Specs.Service("worker"), "queue"), Needing(Specs.Service("monitor").Route("m.test"), "worker"));

        SleepDefaults.AddTo(stack, new SleepSpec());

        Assert.Equal(["", "", "web", ""], stack.Services.Select(service => string.Concat(service.Sleep.With)));
    }

    [Fact]
    public void A_new_volume_leaves_a_sleeper_the_room_to_wake()
    {
        static ServiceSpec Large(string name) => Sleeper(name).Reserve(3, 1)
            .With(spec => spec.Container.Mounts.Add(new MountSpec { Source = name, Target = "/data" }));
        _story.ApplyAndSleep(Large("first"));

        _story.ApplyAndSleep(Large("first"), Large("second"));

        Assert.Distinct(_story.State.Volumes.Values.Select(volume => volume.Copies.Single().NodeId));
    }

    [Fact]
    public void The_server_refuses_what_the_compose_reader_refuses()
    {
        var web = Sleeper("web").With(spec => spec.DnsRoundRobin = true);
        web.Sleep = new SleepSpec
        {
            AfterMs = 1, TimeoutMs = -1, Queue = -1, CpuPercent = -1, Ignore = { "x" }, With = { "web" },
        };
        var stack = Specs.Stack("shop", web);
        Assert.Equal(7, SpecRules.Check(stack).Count(error => error.Contains("x-orc-sleep", StringComparison.Ordinal)));
    }
}

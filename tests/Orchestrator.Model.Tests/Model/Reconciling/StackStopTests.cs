using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Stacks;
using Orchestrator.Tests.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

public sealed class StackStopTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public StackStopTests()
    {
        _cluster.AddNode("a");
        _cluster.AddNode("b");
    }

    [Fact]
    public void A_start_returns_to_the_numbers_from_before_the_stop()
    {
        _cluster.Apply(
            Specs.Service("web"), Specs.Service("agent").With(spec => spec.Mode = ServiceMode.Global),
            Specs.Service("api", 2).With(spec => spec.Autoscale = new Autoscale { Min = 2, Max = 4, CpuPercent = 50 }));
        _cluster.Do(Specs.Scale("shop/web", 3), Specs.Scale("shop/api", 4));
        _cluster.Settle();

        Switch(isStopped: true);
        Switch(isStopped: true);
        Assert.Equal(0, _cluster.Containers());
        Assert.Empty(WorkloadChecks.Of(_cluster.State, _cluster.NowMs + 3_600_000));
        var refusal = _cluster.Propose(Specs.Scale("shop/web", 1)).Refusal;
        Assert.Contains("orc stack start shop", refusal.Message, StringComparison.Ordinal);

        Switch(isStopped: false);
        Assert.Equal((3, 2, 4), (_cluster.Live("web").Count, _cluster.Live("agent").Count, _cluster.Live("api").Count));
    }

    [Fact]
    public void An_apply_starts_the_stack_and_its_plan_says_so()
    {
        _cluster.Apply(Specs.Service("web", 2));
        Switch(isStopped: true);

        var action = StackPlan.Compute(_cluster.State, _cluster.State.Stacks["shop"].Spec)[0];
        Assert.Equal((PlannedVerb.Update, "stopped: true -> false"), (action.Verb, action.Fields.Single()));
        _cluster.Apply(Specs.Service("web", 2));
        _cluster.Settle();
        Assert.Equal(2, _cluster.Running("shop/web"));
    }

    [Fact]
    public void A_finished_job_is_not_repeated_and_a_scheduled_one_rests()
    {
        _cluster.Apply(Job("migrate", "once", null), Job("mail", "app", new CronSpec { Schedule = "@every 10s" }));
        Pass(15_000);
        var migration = _cluster.State.ReplicasOf("shop/migrate").All.Single().Id;
        Assert.Single(_cluster.Live("mail@1"));

        Switch(isStopped: true);
        Pass(30_000);
        Assert.Equal((0, 1), (_cluster.Containers(), _cluster.State.Services["shop/mail"].LastRun));

        _cluster.Do(OperationOf(isStopped: false));
        Pass(11_000);
        Assert.Single(_cluster.Live("mail@2"));
        Assert.Equal(migration, _cluster.State.ReplicasOf("shop/migrate").All.Single().Id);
    }

    [Fact]
    public void One_run_of_a_queue_waits_for_the_active_one()
    {
        _cluster.Apply(Job("mail", "app", new CronSpec { Schedule = "@every 10s", Overlap = Overlap.Queue }));
        Pass(45_000);
        Assert.Equal((1, 2), (_cluster.Containers(), _cluster.State.Services["shop/mail"].LastRun));

        _cluster.End(_cluster.Live("mail@1").Single(), 0);
        Pass(1000);

        Assert.Single(_cluster.Live("mail@2"));
    }

    [Fact]
    public void A_version_does_not_become_good_while_it_is_stopped()
    {
        _cluster.Apply(Specs.Service("web", 2));
        _cluster.Settle(patienceMs: 10_000);
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 2, "other"))), OperationOf(isStopped: true));
        Pass(20_000);
        Assert.Equal((0, true), (_cluster.Containers(), _cluster.State.Services["shop/web"].IsUnderWay()));

        _cluster.Do(OperationOf(isStopped: false));
        Pass(20_000);
        Assert.Equal((2, false), (_cluster.Running("shop/web"), _cluster.State.Services["shop/web"].IsUnderWay()));
    }

    [Fact]
    public void A_canary_needs_its_decision_first()
    {
        _cluster.Apply(Specs.Service("web", 2));
        _cluster.Settle(patienceMs: 10_000);
        var canary = Specs.Service("web", 2, "other").With(spec => spec.Update = new RolloutPolicy { Canary = 1 });
        _cluster.Do(Specs.Put(Specs.Stack("shop", canary)));

        var refusal = _cluster.Propose(OperationOf(isStopped: true)).Refusal;

        Assert.Contains("orc rollout promote shop/web", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_stopped_stack_can_be_removed()
    {
        _cluster.Apply(Specs.Service("web"));
        Switch(isStopped: true);
        _cluster.Do(new Operation { RemoveStack = new RemoveStack { Name = "shop" } });
        _cluster.Settle();
        Assert.Empty(_cluster.State.Services);
        Assert.Equal(RefusalKind.NotFound, _cluster.Propose(OperationOf(isStopped: false)).Refusal.Kind);
    }

    [Fact]
    public void Servers_of_an_earlier_release_keep_the_operation_out() => Assert.Equal(
        RefusalKind.Invalid,
        DataCluster.Start(level: FormatLevel.Third).Propose(OperationOf(isStopped: true)).Refusal.Kind);

    private static ServiceSpec Job(string name, string image, CronSpec? cron) => Specs.Service(name, 1, image).With(
        spec => (spec.Job, spec.Restart) =
            (new JobSpec { Cron = cron }, new RestartPolicy { Condition = RestartCondition.OnFailure }));

    private static Operation OperationOf(bool isStopped) =>
        new Operation { SwitchStack = new SwitchStack { Name = "shop", Stopped = isStopped } };

    private void Switch(bool isStopped)
    {
        _cluster.Do(OperationOf(isStopped));
        _cluster.Settle();
    }

    private void Pass(long ms)
    {
        for (var untilMs = _cluster.NowMs + ms; _cluster.NowMs < untilMs;)
            _cluster.Step();
    }
}

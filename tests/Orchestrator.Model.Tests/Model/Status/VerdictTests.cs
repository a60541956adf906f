using Orchestrator.Model;
using Orchestrator.Model.Status;
using Xunit;

namespace Orchestrator.Tests.Model.Status;

public sealed class VerdictTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public VerdictTests() => _cluster.AddNode("a");

    private Service Web => _cluster.State.Services["shop/web"];

    [Theory, InlineData(1), InlineData(3)]
    public void A_version_that_crashes_within_its_monitor_has_failed(int replicas)
    {
        _cluster.Apply(Specs.Service("web", replicas));
        Put(Specs.Service("web", replicas, "two"), new RolloutPolicy { MonitorMs = 30_000 });

        var verdict = _cluster.AwaitVerdict(CrashAfterFourSeconds);

        Assert.Equal(VerdictState.Failed, verdict.State);
        Assert.StartsWith("the rollout is paused: web.1 failed", verdict.Causes.Single().Detail);
        Assert.Equal(ReplicaState.Failed, verdict.Causes.Single().Culprit?.State());
    }

    [Fact]
    public void A_first_version_that_never_passes_its_monitor_has_failed()
    {
        Put(Specs.Service("web", image: "two"), new RolloutPolicy { MonitorMs = 30_000 });

        Assert.Equal(VerdictState.Failed, _cluster.AwaitVerdict(CrashAfterFourSeconds).State);
    }

    [Fact]
    public void A_wait_for_starts_does_not_judge_what_follows_them()
    {
        Put(Specs.Service("web", image: "two"), new RolloutPolicy { MonitorMs = 30_000 });
        var change = new AppliedChange(_cluster.State.Revision) { AwaitsOnlyStarts = true };

        Assert.Equal(VerdictState.Up, _cluster.AwaitVerdict(CrashAfterFourSeconds, change).State);
        Assert.NotEmpty(_cluster.Live("web"));
    }

    [Fact]
    public void A_wait_for_starts_sees_the_rollback_of_an_update()
    {
        _cluster.Apply(Specs.Service("web"));
        var policy = new RolloutPolicy { MonitorMs = 30_000, FailureAction = FailureAction.Rollback };
        Put(Specs.Service("web", image: "two"), policy);
        var change = new AppliedChange(_cluster.State.Revision) { AwaitsOnlyStarts = true };

        Assert.Contains("rolled back", _cluster.AwaitVerdict(CrashAfterFourSeconds, change).Causes.Single().Detail);
    }

    [Fact]
    public void A_later_apply_waits_until_a_paused_rollout_has_recovered()
    {
        var policy = new RolloutPolicy { MonitorMs = 30_000 };
        _cluster.Apply(Specs.Service("web"));
        Put(Specs.Service("web", image: "two"), policy);
        _cluster.AwaitVerdict(CrashAfterFourSeconds);

        Put(Specs.Service("web", image: "two"), policy);

        Assert.Equal(VerdictState.Up, _cluster.AwaitVerdict().State);
        Assert.False(Web.IsUnderWay());
    }

    [Fact]
    public void A_replica_on_a_silent_node_does_not_count()
    {
        var cluster = new FakeCluster { HasShippedTimes = true };
        cluster.AddNode("a");
        cluster.Apply(Specs.Service("web"));
        cluster.Cut("a");

        Assert.Equal(VerdictState.Failed, cluster.AwaitVerdict().State);
    }

    [Fact]
    public void A_canary_waits_for_a_person_as_planned()
    {
        _cluster.Apply(Specs.Service("web", 3));
        Put(Specs.Service("web", 3, "two"), new RolloutPolicy { Canary = 1 });

        var verdict = _cluster.AwaitVerdict().ToMessage();

        Assert.Equal((VerdictState.Up, true), (verdict.State, verdict.Planned));
        Assert.EndsWith("run `orc rollout promote shop/web`", verdict.Message);
    }

    [Fact]
    public void A_rollout_that_a_person_has_paused_names_the_way_out()
    {
        _cluster.Apply(Specs.Service("web", 3));
        Put(Specs.Service("web", 3, "two"), new RolloutPolicy());
        _cluster.Step();
        _cluster.Do(new Operation
        {
            SteerRollout = new SteerRollout { ServiceId = Web.Id, Verb = RolloutVerb.RolloutPause },
        });

        var verdict = _cluster.AwaitVerdict();

        Assert.Equal((VerdictState.WaitsForPerson, false), (verdict.State, verdict.IsPlanned));
        Assert.EndsWith("run `orc rollout resume shop/web`", verdict.Message);
    }

    [Fact]
    public void The_routes_of_a_preview_must_be_open()
    {
        var scrub = Specs.Service("web", image: "once")
            .With(spec => spec.Restart = new RestartPolicy { Condition = RestartCondition.None });
        _cluster.Apply(scrub);
        var stack = ServiceCounts.OfStack(_cluster.State, "shop");
        var waiting = new WaitSoFar(TimeSpan.Zero, new Dictionary<string, int>());
        Outcome Judge() => ServiceProgress.Of(stack, waiting, new AppliedChange(0)).Single().Outcome;

        Assert.Equal(Outcome.Up, Judge());
        stack.CleaningJob = "web";
        Assert.Equal(Outcome.Working, Judge());
    }

    private void Put(ServiceSpec web, RolloutPolicy policy) =>
        _cluster.Do(Specs.Put(Specs.Stack("shop", web.With(spec => spec.Update = policy))));

    private void CrashAfterFourSeconds()
    {
        foreach (var replica in _cluster.Live("web").Where(r => r.Spec.Container.Image == "two" && r.RunningMs > 0))
            if (_cluster.NowMs - replica.RunningMs >= 4000)
                _cluster.End(replica, 3);
    }
}

using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Endpoints;
using Xunit;

namespace Orchestrator.Tests.Model.Status;

/// <summary>An update without a health check is up only after its last replica has run for five seconds.</summary>
public sealed class WatchTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public WatchTests() => _cluster.AddNode("a");

    private Service Web => _cluster.State.Services["shop/web"];

    [Theory, InlineData(500), InlineData(2000), InlineData(4500)]
    public void A_version_that_crashes_within_the_watch_fails_and_names_the_way_back(long lifeMs)
    {
        Update(new ServiceSpec());

        var verdict = _cluster.AwaitVerdict(() => EndAfter(lifeMs, exitCode: 3));

        Assert.Equal(VerdictState.Failed, verdict.State);
        Assert.Equal(
            "shop/web is down; `orc rollback shop/web` returns it to version 1", verdict.Causes[0].Advice);
    }

    [Fact]
    public void A_late_crash_causes_the_rollback_that_the_file_asks_for()
    {
        Update(new ServiceSpec { Update = new RolloutPolicy { FailureAction = FailureAction.Rollback } });

        var verdict = _cluster.AwaitVerdict(() => EndAfter(4000, exitCode: 3));

        Assert.Equal((VerdictState.Failed, 1), (verdict.State, Web.Version));
    }

    [Fact]
    public void The_last_old_replica_of_start_first_outlives_a_late_crash()
    {
        Update(new ServiceSpec { Update = new RolloutPolicy { Order = RolloutOrder.StartFirst } });

        var verdict = _cluster.AwaitVerdict(() => EndAfter(4000, exitCode: 3));

        Assert.StartsWith("shop/web still serves", verdict.Causes[0].Advice);
    }

    [Fact]
    public void A_good_update_is_up_when_its_rollout_is_complete()
    {
        Update(new ServiceSpec());

        Assert.Equal(VerdictState.Up, _cluster.AwaitVerdict().State);
        Assert.InRange(Web.Rollout.FinishedMs - _cluster.Live("web")[0].RunningMs, 5000, 5200);
    }

    [Fact]
    public void A_service_that_rests_between_its_runs_is_up_and_has_no_finding()
    {
        Update(new ServiceSpec { Restart = new RestartPolicy { DelayMs = 600_000 } });

        var verdict = _cluster.AwaitVerdict(() => EndAfter(2000, exitCode: 0));
        _cluster.Skip(120_000);

        Assert.Equal((VerdictState.Up, false), (verdict.State, Web.IsUnderWay()));
        Assert.Empty(WorkloadChecks.Of(_cluster.State, _cluster.NowMs));
    }

    [Theory]
    [InlineData(RolloutOrder.StopFirst, 1), InlineData(RolloutOrder.StopFirst, 3)]
    [InlineData(RolloutOrder.StartFirst, 1), InlineData(RolloutOrder.StartFirst, 3)]
    public void A_worker_that_ends_with_0_after_each_batch_is_updated(RolloutOrder order, int replicas)
    {
        var policy = new RolloutPolicy { Order = order, FailureAction = FailureAction.Rollback };
        Update(new ServiceSpec { Replicas = replicas, Update = policy });

        var verdict = _cluster.AwaitVerdict(() => EndAfter(3000, exitCode: 0));

        Assert.Equal((VerdictState.Up, 2, false), (verdict.State, Web.Version, Web.IsUnderWay()));
    }

    [Theory, InlineData(200, 0), InlineData(3000, 5000)]
    public void An_end_with_0_fails_at_the_start_and_within_monitor(long lifeMs, long monitorMs)
    {
        var policy = new RolloutPolicy { MonitorMs = monitorMs, FailureAction = FailureAction.Rollback };
        Update(new ServiceSpec { Update = policy });

        var verdict = _cluster.AwaitVerdict(() => EndAfter(lifeMs, exitCode: 0));

        Assert.Equal((VerdictState.Failed, 1), (verdict.State, Web.Version));
    }

    [Theory, InlineData(0), InlineData(10_000)]
    public void A_time_limit_within_the_watch_is_no_success(long monitorMs)
    {
        Update(new ServiceSpec { Update = new RolloutPolicy { MonitorMs = monitorMs } });

        var verdict = _cluster.AwaitVerdict(limit: TimeSpan.FromSeconds(3));

        Assert.Equal(VerdictState.StillWorking, verdict.State);
    }

    [Fact]
    public void A_time_limit_within_the_wait_for_a_port_is_no_success()
    {
        Update(new ServiceSpec());
        _cluster.Settle();
        var replica = _cluster.Live("web").Single();
        var report = new SetObserved
        {
            ReplicaId = replica.Id, NodeId = replica.NodeId, Observed = PortReports.Begin(replica.Observed, [9229]),
        };
        _cluster.Do(new Operation { SetObserved = report });

        var verdict = _cluster.AwaitVerdict(limit: TimeSpan.FromSeconds(30));

        Assert.Equal(VerdictState.StillWorking, verdict.State);
        Assert.Contains("does not listen on port 9229", Assert.Single(verdict.Causes).Detail);
    }

    private void Update(ServiceSpec settings)
    {
        ServiceSpec Of(string image) => Specs.Service("web", image: image).With(spec => spec.MergeFrom(settings));
        _cluster.Apply(Of("one"));
        _cluster.Settle(2000);
        _cluster.Do(Specs.Put(Specs.Stack("shop", Of("two"))));
    }

    private void EndAfter(long lifeMs, int exitCode)
    {
        foreach (var replica in _cluster.Live("web").Where(each => each.Spec.Container.Image == "two"))
            if (replica.RunningMs > 0 && _cluster.NowMs - replica.RunningMs >= lifeMs)
                _cluster.End(replica, exitCode);
    }
}

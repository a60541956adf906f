using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Status;
using Xunit;
using static Orchestrator.Model.ServiceCondition;

namespace Orchestrator.Tests.Model.Doctor;

public sealed class ServiceHealthTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public ServiceHealthTests() => _cluster.AddNode("a");

    [Theory]
    [InlineData(1, 8, ConditionUnplaced, 0)]
    [InlineData(2, 3, ConditionDegraded, 1)]
    public void A_service_without_room_is_not_starting(int asked, int cpus, ServiceCondition expected, int serving)
    {
        _cluster.Apply(Specs.Service("web", asked).Reserve(cpus, 0));

        Assert.Equal((expected, serving), Judge());
        Assert.Equal(ReplicaCondition.Unplaced, Replicas().Single(replica => !replica.Serving).Condition);
    }

    [Fact]
    public void An_ordinary_start_is_no_trouble()
    {
        _cluster.Apply(Specs.Service("web", image: "stuck"));

        Assert.Equal((ConditionStarting, 0), Judge());
        Assert.Equal(ReplicaCondition.Starting, Replicas().Single().Condition);
    }

    [Fact]
    public void A_stopped_service_is_not_down_although_clients_may_come_to_its_route()
    {
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "test", FormatLevel = FormatLevel.Newest } });
        _cluster.Apply(Specs.Service("web").Route("shop.example.com").With(web => web.Mode = ServiceMode.Global));

        _cluster.Do(new Operation { SwitchStack = new SwitchStack { Name = "shop", Stopped = true } });
        _cluster.Settle();

        Assert.Equal((ConditionStopped, 0), Judge());
    }

    [Fact]
    public void The_last_report_of_a_lost_node_is_not_believed()
    {
        _cluster.Apply(Specs.Service("web"));
        _cluster.Settle(5000);

        _cluster.Cut("a");

        Assert.Equal((ConditionDown, 0), Judge());
        Assert.Equal((ReplicaCondition.NodeDown, false), Replicas().Select(r => (r.Condition, r.Serving)).Single());
    }

    [Fact]
    public void All_versions_count_during_a_canary()
    {
        Roll(new RolloutPolicy { Canary = 1 });

        Assert.Equal((ConditionCanary, 2), Judge());
        Assert.Equal([(1, true), (2, true)], Replicas().Select(r => (r.Version, r.Serving)).Order());
    }

    [Fact]
    public void Only_one_version_gets_traffic_during_a_blue_green_rollout()
    {
        Roll(new RolloutPolicy { BlueGreen = true, ManualPromotion = true });

        Assert.Equal((ConditionCanary, 2), Judge());
        Assert.Equal(
            [(1, true), (1, true), (2, false), (2, false)], Replicas().Select(r => (r.Version, r.Serving)).Order());
    }

    [Theory]
    [InlineData(true, ReplicaCondition.OutOfMemory, RemedyKind.RaiseMemory)]
    [InlineData(false, ReplicaCondition.Failed, RemedyKind.ReadLog)]
    public void The_end_of_a_replica_decides_about_the_remedy(bool isKilled, ReplicaCondition end, RemedyKind remedy)
    {
        _cluster.Apply(Specs.Service("web").With(service => (service.Limits, service.Restart) =
            (new Resources { MemoryBytes = 16 << 20 }, new RestartPolicy { DelayMs = 9000 })));
        var replica = _cluster.Live("web").Single();
        var observed = new Observed(replica.Observed) { State = ReplicaState.Failed, OomKilled = isKilled };

        var report = new SetObserved { ReplicaId = replica.Id, NodeId = "a", Observed = observed };
        _cluster.Do(new Operation { SetObserved = report });
        _cluster.Reconcile();

        Assert.Equal(end, ReplicaStatuses.Of(_cluster.State, _cluster.State.Replicas[replica.Id]).Condition);
        Assert.Equal(remedy, Assert.Single(WorkloadChecks.Of(_cluster.State, _cluster.NowMs)).RemedyKind);
    }

    private void Roll(RolloutPolicy policy)
    {
        foreach (var image in new[] { "v1", "v2" })
        {
            _cluster.Apply(Specs.Service("web", 2, image).With(service => service.Update = policy));
            _cluster.Settle(5000);
        }
    }

    private IEnumerable<ReplicaStatus> Replicas() =>
        _cluster.Live("web").Select(replica => ReplicaStatuses.Of(_cluster.State, replica));

    private (ServiceCondition, int) Judge()
    {
        var status = ServiceCounts.StatusOf(_cluster.State, _cluster.State.Services["shop/web"]);
        ServiceHealth.Judge(_cluster.State, status, _cluster.NowMs);
        return (status.Condition, status.Serving);
    }
}

using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Status;
using Orchestrator.Tests.Model.Status;
using Xunit;
using static Orchestrator.Tests.Model.Isolating.IsolatingCluster;

namespace Orchestrator.Tests.Model.Isolating;

/// <summary>A demand changes the limits of replicas, and nothing of their versions and rollouts.</summary>
public sealed class DemandRolloutTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public DemandRolloutTests() => _cluster.Offer("a", isCurrent: true);

    private Service Web => _cluster.State.Services["shop/web"];

    private IEnumerable<string> Running => _cluster.Live("web").Where(replica => replica.IsServing())
        .Select(replica => $"{replica.Spec.Container.Image} {replica.Spec.Container.Isolation}").Order();

    [Theory, InlineData(RolloutOrder.StopFirst, 2), InlineData(RolloutOrder.StartFirst, 3)]
    public void Replicas_are_replaced_in_the_order_of_their_policy(RolloutOrder order, int least)
    {
        Apply("one", new RolloutPolicy { Order = order });
        var serving = new List<int>();
        _cluster.Applied += state => serving.Add(ServiceCounts.Serving(state, state.Services["shop/web"]));

        Assert.Equal(VerdictState.Up, AwaitDemand().State);

        Assert.Equal(["one User", "one User", "one User"], Running);
        Assert.Equal((1, least), (Web.Version, serving.Min()));
    }

    [Fact]
    public void A_waiting_replica_that_was_decided_before_the_demand_is_made_anew()
    {
        Apply("one");
        var late = new Replica
        {
            Id = "late", ServiceId = Web.Id, Slot = 4, SpecRevision = Web.SpecRevision, Spec = Web.Spec,
        };
        Do(Demand(Isolation.User));

        _cluster.Do(
            new Operation { ScaleService = new ScaleService { ServiceId = Web.Id, Replicas = 4 } },
            new Operation { CreateReplica = late });
        _cluster.Settle(2000);

        Assert.Equal(["one User", "one User", "one User", "one User"], Running);
    }

    [Fact]
    public void A_pause_stays()
    {
        Apply("one");
        _cluster.Do(Put("two", new RolloutPolicy { DelayMs = 600_000 }));
        _cluster.Settle();
        Do(Steer(RolloutVerb.RolloutPause));

        Assert.Equal(VerdictState.Up, AwaitDemand().State);

        Assert.Equal(["one User", "one User", "two User"], Running);
        Assert.True(Web.Rollout.Held);
    }

    [Theory, InlineData(false, 1), InlineData(true, 3)]
    public void A_version_still_waits_for_its_promotion(bool isBlueGreen, int promotable)
    {
        var policy = isBlueGreen ? new RolloutPolicy { BlueGreen = true, ManualPromotion = true }
            : new RolloutPolicy { Canary = 1 };
        Apply("one", policy);
        Apply("two", policy);

        Do(Demand(Isolation.User));

        Assert.Equal((RolloutState.RolloutCanary, 2), (Web.Rollout.State, Web.Version));
        Assert.Equal(promotable, Running.Count(each => each == "two User"));
        Assert.All(Running, each => Assert.EndsWith("User", each));
        Do(Steer(RolloutVerb.RolloutPromote));
        Assert.Equal(["two User", "two User", "two User"], Running);
    }

    [Fact]
    public void The_doctor_advises_a_promotion_for_weaker_replicas_beside_canaries()
    {
        Apply("one", new RolloutPolicy { Canary = 1 });
        Apply("two", new RolloutPolicy { Canary = 1 });

        _cluster.Do(Demand(Isolation.User));

        Assert.EndsWith(
            "orc rollout promote shop/web",
            IsolationFindings.Of(_cluster.State, _cluster.NowMs + 60_000).Single().Remedy);
    }

    [Fact]
    public void A_failed_update_returns_to_the_earlier_version_with_the_demand()
    {
        Apply("one");
        _cluster.Do(Demand(Isolation.User));

        Apply("bad", new RolloutPolicy { FailureAction = FailureAction.Rollback });

        Assert.Equal(["one User", "one User", "one User"], Running);
    }

    [Fact]
    public void A_finished_job_does_not_run_again()
    {
        _cluster.Apply(Specs.Service("job", image: "once").With(spec =>
            (spec.Job, spec.Restart) = (new JobSpec(), new RestartPolicy { Condition = RestartCondition.None })));
        var done = _cluster.State.Replicas.Keys.Single();

        Do(Demand(Isolation.User));

        Assert.Equal([done], _cluster.State.Replicas.Keys);
    }

    [Fact]
    public void A_replica_stays_while_no_node_can_prepare_its_successor()
    {
        var cluster = new FakeCluster { HoldsPulls = true };
        cluster.Offer("a", isCurrent: true);
        cluster.Apply(Specs.Service("web", 2));
        var before = cluster.Live("web");
        cluster.Do(Demand(Isolation.User));
        var change = new AppliedChange(cluster.State.Revision) { Demanded = ["web"] };

        var verdict = cluster.AwaitVerdict(() => RejectPreparations(cluster), change);

        Assert.Equal(VerdictState.Failed, verdict.State);
        Assert.Contains("too high", verdict.Causes.Single().Detail);
        Assert.Equal(before, cluster.Live("web").Where(replica => replica.IsPlaced()));
        Assert.Single(IsolationFindings.Of(cluster.State, cluster.NowMs + 60_000));
        cluster.Do(Demand(Isolation.None));
        cluster.Settle();
        Assert.Equal(before.Select(replica => replica.Id).Order(), cluster.State.Replicas.Keys.Order());
    }

    [Fact]
    public void A_demand_is_refused_while_an_earlier_version_with_a_conflict_runs()
    {
        _cluster.Apply(Specs.Service("web", 3).With(spec => spec.Container.Privileged = true));
        Apply("two", new RolloutPolicy { Canary = 1 });

        Assert.Contains("an earlier version", _cluster.Propose(Demand(Isolation.User)).Refusal?.Message);
    }

    [Fact]
    public void The_plan_names_only_the_services_whose_replicas_are_weaker()
    {
        _cluster.Apply(Specs.Service("web"), Specs.Service("idle", 0), Specs.Service("db").At(Isolation.User));
        var before = _cluster.State;
        _cluster.Do(Demand(Isolation.User));

        var plan = new DemandPlan(before, _cluster.State, "shop").Describe();

        Assert.Equal(["shop/web"], plan.Replacing);
        Assert.Equal(["shop/idle", "shop/web"], plan.Plan.Select(change => change.ServiceId));
    }

    private static void RejectPreparations(FakeCluster cluster)
    {
        foreach (var replica in cluster.Live("web").Where(each => each.Preparation?.NodeId.Length > 0))
            cluster.Do(new Operation
            {
                SetPrepared = new SetPrepared
                {
                    ReplicaId = replica.Id, NodeId = "a", Revision = replica.Preparation.Revision,
                    Error = "the user is too high",
                },
            });
    }

    private static Operation Steer(RolloutVerb verb) =>
        new Operation { SteerRollout = new SteerRollout { ServiceId = "shop/web", Verb = verb } };

    private static Operation Put(string image, RolloutPolicy? policy) =>
        Specs.Put(Specs.Stack("shop", Specs.Service("web", 3, image).With(spec => spec.Update = policy)));

    private Verdict AwaitDemand()
    {
        _cluster.Do(Demand(Isolation.User));
        return _cluster.AwaitVerdict(change: new AppliedChange(_cluster.State.Revision) { Demanded = ["web"] });
    }

    private void Apply(string image, RolloutPolicy? policy = null) => Do(Put(image, policy));

    private void Do(Operation operation)
    {
        _cluster.Do(operation);
        _cluster.Settle(patienceMs: 70_000);
    }
}

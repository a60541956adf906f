using Orchestrator.Model;
using Orchestrator.Model.Status;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>A job or step with one attempt never starts twice.</summary>
public sealed class OneAttemptTests
{
    private readonly FakeCluster _cluster = new();

    public OneAttemptTests()
    {
        _cluster.Do(new Operation { PutCluster = new() { Id = "c", FormatLevel = FormatLevel.Newest } });
        _cluster.AddNode("a");
    }

    public static TheoryData<string> Kinds => ["job", "step", "run", "global"];

    private List<Replica> Attempts =>
        [.. _cluster.State.Replicas.Values.Where(r => r.ServiceId == First.ServiceId && r.Slot == First.Slot)];

    private Replica First { get; set; } = new();

    [Theory]
    [MemberData(nameof(Kinds))]
    public void It_waits_for_its_node_and_goes_on_there(string kind)
    {
        Begin(kind);

        _cluster.Cut("a");
        _cluster.Skip(200_000);
        _cluster.Settle();
        _cluster.Return("a");
        _cluster.Settle();

        var only = Assert.Single(Attempts);
        Assert.Equal((First.Id, ReplicaState.Running), (only.Id, only.State()));
        Assert.Equal(DesiredState.DesiredRunning, only.Desired);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void It_fails_if_its_node_stays_away(string kind)
    {
        Begin(kind);

        _cluster.PowerOff("a");
        _cluster.Skip(300_000);
        _cluster.Settle();
        _cluster.Return("a");
        _cluster.Settle();

        var only = Assert.Single(Attempts);
        Assert.True(only.IsGivenUp(only.Spec.Restart));
        Assert.StartsWith("migrate", JobProgress.Failure(only), StringComparison.Ordinal);
        Assert.Equal("its node was lost, so its result is unknown", RestartRule.Reason(only));
    }

    [Fact]
    public void A_drain_waits_for_it_and_the_deadline_of_the_drain_makes_it_fail()
    {
        Begin("job");

        _cluster.Drain("a", deadlineMs: 60_000);
        _cluster.Settle();
        Assert.True(Assert.Single(Attempts).IsServing());
        _cluster.Settle(patienceMs: 60_000);

        var only = Assert.Single(Attempts);
        Assert.True(only.IsGivenUp(only.Spec.Restart));
    }

    [Fact]
    public void A_server_without_restarts_is_still_replaced()
    {
        Begin("server");

        _cluster.Cut("a");
        _cluster.Settle();

        Assert.Equal("b", _cluster.Live("migrate").Single().NodeId);
    }

    private void Begin(string kind)
    {
        var (migrate, web) = (Specs.Service("migrate"), Specs.Service("web", 0));
        migrate.Restart = new RestartPolicy { Condition = RestartCondition.None };
        migrate.Job = kind is "job" or "global" ? new JobSpec() : null;
        migrate.Mode = kind == "global" ? ServiceMode.Global : ServiceMode.Replicated;
        migrate.Replicas = kind is "run" or "global" ? 0 : 1;
        if (kind == "step")
            web.DependsOn.Add(
                new Dependency { Service = "migrate", Condition = DependencyCondition.ServiceCompletedSuccessfully });
        _cluster.Apply(migrate, web);
        if (kind == "run")
            _cluster.Do(new Operation
            {
                StartRun = new() { ServiceId = "shop/migrate", Spec = new ServiceSpec(migrate) { Replicas = 1 } },
            });
        _cluster.Settle();
        First = _cluster.State.Replicas.Values.Single();
        _cluster.AddNode("b");
        _cluster.Settle();
    }
}

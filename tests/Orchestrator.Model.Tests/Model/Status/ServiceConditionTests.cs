using Orchestrator.Model;
using Orchestrator.Model.Status;
using Xunit;
using static Orchestrator.Model.ServiceCondition;

namespace Orchestrator.Tests.Model.Status;

public sealed class ServiceConditionTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public ServiceConditionTests() => _cluster.AddNode("a");

    [Theory]
    [InlineData(2, 2, ConditionRunning)]
    [InlineData(2, 1, ConditionDegraded)]
    [InlineData(2, 0, ConditionDown)]
    [InlineData(0, 0, ConditionStopped)]
    public void A_steady_service_is_judged_by_its_running_replicas(int asked, int running, ServiceCondition expected)
    {
        _cluster.Apply(Specs.Service("web", asked));
        _cluster.Settle(patienceMs: 60_000);

        Assert.Equal(expected, Judge(asked, running));
    }

    [Fact]
    public void A_service_is_failing_until_its_new_replica_has_run_for_a_while()
    {
        _cluster.Apply(Specs.Service("web"));
        _cluster.Settle(patienceMs: 60_000);

        _cluster.End(_cluster.Live("web").Single(), exitCode: 1);
        _cluster.Settle();

        Assert.Equal(ConditionFailing, Judge(asked: 1, running: 1));
        _cluster.Sleep(10_000);
        Assert.Equal(ConditionRunning, Judge(asked: 1, running: 1));
    }

    [Theory]
    [InlineData(0, ConditionExited)]
    [InlineData(1, ConditionFailing)]
    public void A_service_that_never_restarts_is_judged_by_its_exit_code(int exitCode, ServiceCondition expected)
    {
        _cluster.Apply(Specs.Service("web").With(s => s.Restart = new() { Condition = RestartCondition.None }));

        _cluster.End(_cluster.Live("web").Single(), exitCode);
        _cluster.Settle();

        Assert.Equal(expected, Judge(asked: 1, running: 0));
    }

    private ServiceCondition Judge(int asked, int running) => ServiceConditions.Of(
        _cluster.State,
        new ServiceStatus { Service = _cluster.State.Services["shop/web"], Asked = asked, Running = running },
        _cluster.NowMs);
}

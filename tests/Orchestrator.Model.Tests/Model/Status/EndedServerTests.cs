using Orchestrator.Model;
using Orchestrator.Model.Status;
using Xunit;

namespace Orchestrator.Tests.Model.Status;

public sealed class EndedServerTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public EndedServerTests() => _cluster.AddNode("a");

    [Theory, InlineData(RestartCondition.None, 1), InlineData(RestartCondition.OnFailure, 3)]
    public void An_ended_server_fails_the_apply(RestartCondition condition, int replicas)
    {
        var verdict = EndOne(Web(replicas, condition, hasPort: true));

        Assert.Equal(VerdictState.Failed, verdict.State);
        Assert.Contains("web.1 is a server, but has ended with exit code 0", verdict.Causes[0].Detail);
    }

    [Fact]
    public void A_program_without_clients_may_end() =>
        Assert.Equal(VerdictState.Up, EndOne(Web(1, RestartCondition.None, hasPort: false)).State);

    [Fact]
    public void A_global_server_without_a_node_fails_the_apply()
    {
        _cluster.Apply(new ServiceSpec(Web(1, RestartCondition.Any, hasPort: true))
        {
            Mode = ServiceMode.Global, Constraints = { "node.labels.edge==yes" },
        });

        Assert.StartsWith("no active node", Assert.Single(_cluster.AwaitVerdict().Causes).Detail);
    }

    private static ServiceSpec Web(int replicas, RestartCondition condition, bool hasPort)
    {
        var spec = Specs.Service("web", replicas);
        spec.Restart = new RestartPolicy { Condition = condition };
        if (hasPort)
            spec.Ports.Add(new PortSpec { Published = 8080, Target = 80 });
        return spec;
    }

    private Verdict EndOne(ServiceSpec spec)
    {
        _cluster.Apply(spec);
        _cluster.End(_cluster.Live("web")[0], exitCode: 0);
        _cluster.Settle();
        return _cluster.AwaitVerdict();
    }
}

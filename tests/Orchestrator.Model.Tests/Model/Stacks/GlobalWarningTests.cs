using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Xunit;

namespace Orchestrator.Tests.Model.Stacks;

public sealed class GlobalWarningTests
{
    [Theory, InlineData("node.role==manager", 1), InlineData("node.hostname==a", 0)]
    public void A_constraint_that_ends_all_replicas_gets_a_warning(string constraint, int warnings)
    {
        var (cluster, proxy) = (new FakeCluster(), Specs.Service("proxy").With(spec => spec.Mode = ServiceMode.Global));
        cluster.AddNode("a");
        cluster.Apply(proxy);

        var next = Specs.Stack("shop", new ServiceSpec(proxy) { Constraints = { constraint } });

        Assert.Equal(warnings, GlobalWarnings.Of(cluster.State, next).Count());
    }
}

using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Xunit;

namespace Orchestrator.Tests.Model.Stacks;

public sealed class OutageWarningTests
{
    [Theory, InlineData("node.role==manager", 1), InlineData("node.hostname==a", 0)]
    public void A_constraint_that_ends_all_replicas_gets_a_warning(string constraint, int warnings)
    {
        var (cluster, proxy) = (new FakeCluster(), Specs.Service("proxy").With(spec => spec.Mode = ServiceMode.Global));
        cluster.AddNode("a");
        cluster.Apply(proxy);

        var next = Specs.Stack("shop", new ServiceSpec(proxy) { Constraints = { constraint } });

        Assert.Equal(warnings, OutageChecks.Of(cluster.State, next).Count());
    }

    [Theory]
    [InlineData("node.labels.disk==ssd", 80, "stops everywhere")]
    [InlineData("node.hostname==a", 8080, "on the new port at once")]
    public void A_change_that_does_not_wait_for_the_rollout_is_named(string constraint, int port, string words)
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a");
        cluster.Apply(Specs.Service("web").Route("shop.test").With(spec => spec.Http[0].Port = 80));
        var next = Specs.Service("web", image: "two").Route("shop.test").With(spec => spec.Http[0].Port = port);
        next.Constraints.Add(constraint);

        Assert.Contains(words, Assert.Single(OutageChecks.Of(cluster.State, Specs.Stack("shop", next))).Problem);
    }

    [Theory, InlineData("shared", 1), InlineData("other", 0)]
    public void A_service_that_leaves_a_network_of_other_stacks_is_named(string joined, int warnings)
    {
        static StackSpec On(string stack, string id) => Specs.Stack(stack, Specs.Service("db")
            .With(db => db.Networks.Add(new NetworkAttachment { Network = "net", NetworkId = id })))
            .With(spec => spec.Networks.Add(new NetworkSpec { Name = "net", Id = id }));
        var cluster = new FakeCluster();
        cluster.AddNode("a");
        cluster.Do(Specs.Put(On("shop", "shared")));
        cluster.Do(Specs.Put(On("bank", joined).With(bank => bank.Networks[^1].External = joined == "shared")));
        cluster.Settle();

        Assert.Equal(warnings, OutageChecks.Of(cluster.State, On("shop", "renamed")).Count());
    }
}

using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Xunit;

namespace Orchestrator.Tests.Model.Stacks;

public sealed class OutageWarningTests
{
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

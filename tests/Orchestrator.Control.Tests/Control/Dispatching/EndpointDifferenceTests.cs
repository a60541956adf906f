using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Dispatching;

public sealed class EndpointDifferenceTests
{
    [Fact]
    public void The_nodes_hear_that_a_replacement_is_coming()
    {
        var before = new ServiceEndpoint { ServiceId = "shop/web" };

        Assert.Empty(EndpointDifference.Of(before, before.Clone())!);
        Assert.Null(EndpointDifference.Of(before, new ServiceEndpoint(before) { ReplacementMs = 1 }));
    }
}

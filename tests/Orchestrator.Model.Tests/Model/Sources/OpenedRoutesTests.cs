using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Orchestrator.Tests.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Sources;

public sealed class OpenedRoutesTests
{
    [Fact]
    public void A_rollback_names_the_protection_that_a_route_loses()
    {
        var cluster = DataCluster.Start(Web(null));
        var open = cluster.State.Stacks["shop"].Spec;
        cluster.Apply(Web(new RouteOptions { Allow = { "10.0.0.0/8" } }));

        Assert.Contains("loses its allow", Assert.Single(EarlierApplies.FindOpenedRoutes(cluster.State, open)));
        Assert.Empty(EarlierApplies.FindOpenedRoutes(cluster.State, cluster.State.Stacks["shop"].Spec));
    }

    private static ServiceSpec Web(RouteOptions? options) => Specs.Service("web")
        .With(web => web.Http.Add(new HttpRoute { Host = "shop.test", Path = "/", Port = 80, Options = options }));
}

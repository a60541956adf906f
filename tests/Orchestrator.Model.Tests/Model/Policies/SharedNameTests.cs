using Orchestrator.Model.Policies;
using Xunit;

namespace Orchestrator.Tests.Model.Policies;

public sealed class SharedNameTests
{
    [Fact]
    public void Only_the_later_one_of_two_services_needs_a_permit_for_their_name()
    {
        var cluster = new FakeCluster();
        var (shop, monitor) = (Specs.Stack("shop", Specs.Service("web")), Specs.Stack("monitor", Specs.Service("web")));
        (monitor.Networks[0].Id, monitor.Networks[0].External) = ("shop_default", true);
        monitor.Services[0].Networks[0].NetworkId = "shop_default";
        cluster.Do(Specs.Put(shop));
        cluster.Sleep(1000);

        cluster.Do(Specs.Put(monitor));

        Assert.Empty(new StackNeeds(cluster.State, shop).Find());
        Assert.Contains(new StackNeeds(cluster.State, monitor).Find(), need => need.Kind == "host");
    }
}

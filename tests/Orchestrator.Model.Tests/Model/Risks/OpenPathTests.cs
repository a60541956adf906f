using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Risks;

public sealed class OpenPathTests
{
    [Fact]
    public void An_open_path_below_a_protected_one_is_named_once()
    {
        var risky = new RiskyCluster();
        var web = Specs.Service("web").Route("shop.test");
        web.Http[0].Options = new RouteOptions { Allow = { "10.0.0.0/8" } };
        var put = risky.Put("shop", web, Specs.Service("api").Route("shop.test", "/api").Route("other.test"));

        Assert.Equal(
            "the route shop.test/api is open, because it does not inherit the allow of shop.test/",
            Assert.Single(risky.DoAsScript(put)).Problem);
        Assert.Empty(risky.Find(put));
    }
}

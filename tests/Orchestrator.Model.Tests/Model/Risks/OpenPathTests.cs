using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Risks;

public sealed class OpenPathTests
{
    private readonly RiskyCluster _risky = new RiskyCluster();

    [Fact]
    public void An_open_path_below_a_protected_one_is_a_risk_once()
    {
        var put = _risky.Put("shop", Guarded("shop.test"), Api("shop.test").Route("other.test"));

        Assert.Equal(
            "the route shop.test/api is open, because it does not inherit the allow of shop.test/",
            Assert.Single(_risky.Do(put)).Problem);
        Assert.Empty(_risky.Find(put));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void The_two_routes_may_belong_to_different_stacks(bool isGuardFirst)
    {
        Operation[] puts = [_risky.Put("shop", Guarded("shop.test")), _risky.Put("other", Api("shop.test"))];

        Assert.Empty(_risky.Do(puts[isGuardFirst ? 0 : 1]));
        Assert.Single(_risky.Do(puts[isGuardFirst ? 1 : 0]));
    }

    [Fact]
    public void A_path_that_allows_everybody_is_open_on_purpose()
    {
        var api = Api("shop.test");
        api.Http[0].Options = new RouteOptions { Allow = { "0.0.0.0/0", "::/0" } };

        Assert.Empty(_risky.Apply(Guarded("shop.test"), api));
    }

    [Fact]
    public void A_second_copy_with_another_host_is_no_risk()
    {
        _risky.Apply(Guarded("shop.test"), Api("shop.test"));

        Assert.Empty(_risky.Do(_risky.Put("staging", Guarded("staging.test"), Api("staging.test"))));
        Assert.Single(_risky.Do(_risky.Put("wiki", Guarded("wiki.test"), Api("wiki.test", "wiki"))));
    }

    private static ServiceSpec Api(string host, string image = "api") =>
        Specs.Service("api", image: image).Route(host, "/api");

    private static ServiceSpec Guarded(string host) => Specs.Service("web").Route(host)
        .With(web => web.Http[0].Options = new RouteOptions { Allow = { "10.0.0.0/8" } });
}

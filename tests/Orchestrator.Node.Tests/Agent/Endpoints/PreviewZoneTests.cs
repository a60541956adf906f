using Orchestrator.Agent.Endpoints;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

public sealed class PreviewZoneTests
{
    private const string Preview = "shop.pr-1";

    private readonly DnsZone _zone = new DnsZone(
    [
        Service("shop", "10.160.0.1", "shop.test", "*.shop.test", "*"), Service("sso", "10.162.0.1", "sso.shop.test"),
        new ServiceEndpoint(Service(Preview, "10.161.0.1")) { ParentHosts = { ["pr-1--shop.test"] = "new.test" } },
    ]);

    [Theory]
    [InlineData("shop_db"), InlineData("db.shop"), InlineData("tasks.shop_db"), InlineData("db.1.shop")]
    [InlineData("shop-db-1"), InlineData("shop_db_1"), InlineData("db.shop_default")]
    public void A_name_of_the_parent_leads_each_stack_to_its_own_service(string name)
    {
        Assert.Equal("10.161.0.1", $"{_zone.Find(name, [$"{Preview}_default"], out _, Preview)!.Single()}");
        Assert.Equal("10.160.0.1", $"{_zone.Find(name, ["shop_default"], out _, "shop")!.Single()}");
    }

    [Theory]
    [InlineData("shop.test", true), InlineData("ann.shop.test", true), InlineData("new.test", true)]
    [InlineData("pr-1--shop.test", true), InlineData("sso.shop.test", false), InlineData("other.test", false)]
    public void Only_a_preview_finds_its_public_hosts_inside(string name, bool isInside) => Assert.Equal(
        (isInside, false), (_zone.Hosts.LeadsInside(Preview, name), _zone.Hosts.LeadsInside("shop", name)));

    private static ServiceEndpoint Service(string stack, string address, params string[] hosts) => new ServiceEndpoint
    {
        ServiceId = $"{stack}/db", Stack = stack, Name = "db",
        Http = { hosts.Select(host => new HttpRoute { Host = host }) },
        Networks =
        {
            new EndpointNetwork
            {
                NetworkId = $"{stack}_default", VirtualIp = address,
                Backends = { new Backend { ReplicaId = "a", Slot = 1, Address = address } },
            },
        },
    };
}

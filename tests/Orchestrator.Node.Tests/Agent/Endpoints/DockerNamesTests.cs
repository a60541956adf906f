using System.Net;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

public sealed class DockerNamesTests
{
    private const string Network = "shop_default";

    private readonly ServiceEndpoint _web = Service("web-2", "10.0.0.2", [Replica(1), Replica(2)], [Replica(3)]);

    [Theory]
    [InlineData("shop_web-2", "10.0.0.2")]
    [InlineData("tasks.shop_web-2", "10.0.1.1 10.0.1.2")]
    [InlineData("web-2.shop_default", "10.0.0.2")]
    [InlineData("shop-web-2-1", "10.0.1.1")]
    [InlineData("shop_web-2_3", "10.0.1.3")]
    [InlineData("shop-web-2-2.shop_default", "10.0.1.2")]
    [InlineData("shop_web-2.2.2aaaaaaaaaaabbbb", "10.0.1.2")]
    [InlineData("1aaaaaaaaaaa", "10.0.1.1")]
    [InlineData("web-2.3", "10.0.1.3")]
    [InlineData("shop-web-2-4", null)]
    [InlineData("shop-web-2", null)]
    [InlineData("web-2.other_default", null)]
    public void The_names_of_Compose_and_Swarm_resolve(string name, string? addresses) =>
        Assert.Equal(addresses, Find(name, null, _web));

    [Fact]
    public void A_hostname_resolves_unless_a_service_has_this_name()
    {
        (_web.Networks[0].Backends[0].Hostname, _web.Networks[0].Backends[1].Hostname) = ("Main", "db");
        var db = Service("db", "10.0.0.3", [], []);
        Assert.Equal(("10.0.1.1", "10.0.0.3"), (Find("main", null, _web, db), Find("db", null, _web, db)));
    }

    [Fact]
    public void The_hostname_of_a_sleeping_service_leads_to_its_virtual_IP()
    {
        var db = new ServiceEndpoint(Service("db", "10.0.0.3", [], [])) { SleepHostname = "main" };
        Assert.Equal("10.0.0.3", Find("main", null, _web, db));
    }

    [Theory]
    [InlineData(3, "web-2", "10.0.1.3")]
    [InlineData(4, "web-2", "10.0.1.4")]
    [InlineData(1, "web-2", "10.0.0.2")]
    [InlineData(4, "tasks.web-2", "10.0.1.1 10.0.1.2 10.0.1.3 10.0.1.4")]
    [InlineData(4, "web-2.1", "10.0.1.1")]
    public void A_replica_finds_itself_and_its_peers_before_it_is_healthy(int slot, string name, string addresses) =>
        Assert.Equal(addresses, Find(name, slot, _web));

    [Fact]
    public void The_only_replica_keeps_its_own_address_for_the_name_of_its_service() =>
        Assert.Equal("10.0.1.1", Find("web-2", 1, Service("web-2", "10.0.0.2", [Replica(1)], [])));

    private static string? Find(string name, int? slot, params ServiceEndpoint[] services)
    {
        var self = slot is not { } own ? null : new AskingReplica(
            Replica(own).ReplicaId, "shop/web-2",
            new Dictionary<string, IPAddress> { [Network] = IPAddress.Parse(Replica(own).Address) });
        return new DnsZone(services).Find(name, [Network], out _, "shop", self) is { } found
            ? string.Join(' ', found) : null;
    }

    private static Backend Replica(int slot) =>
        new() { ReplicaId = $"{slot}aaaaaaaaaaabbbb", Slot = slot, Address = $"10.0.1.{slot}" };

    private static ServiceEndpoint Service(string name, string address, Backend[] healthy, Backend[] starting) => new()
    {
        ServiceId = $"shop/{name}",
        Stack = "shop",
        Name = name,
        Networks =
        {
            new EndpointNetwork
            {
                NetworkId = Network, VirtualIp = address, Backends = { healthy }, Starting = { starting },
            },
        },
    };
}

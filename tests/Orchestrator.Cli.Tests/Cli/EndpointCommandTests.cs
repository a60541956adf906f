using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class EndpointCommandTests
{
    private static readonly EndpointStatus s_web = new()
    {
        Stack = "shop", Service = "web", Ports = { new PortSpec { Target = 80, Published = 8080 } }, Http = { new HttpRoute { Host = "shop.example.com", Path = "/", Port = 80 } },
        Addresses = { new EndpointAddress { NetworkId = "shop_default", VirtualIp = "10.160.0.5", VirtualIpv6 = "fd00:1::aa0:5" } },
        Backends =
        {
            Backend(1, "10.160.16.2", Health.Healthy, b => (b.Serving, b.Counted, b.Connections) = (true, true, 12)),
            Backend(2, "10.160.17.2", Health.Unhealthy, _ => { }),
        },
    };

    [Fact]
    public async Task The_list_says_where_services_are_reached_and_how_many_answer()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Endpoints.Add(s_web);
        var lines = (await cluster.OrcAsync(["endpoint", "ls", "shop"])).Output.Split('\n');
        Assert.Matches(@"^shop +web +10\.160\.0\.5 and fd00:1::aa0:5 on shop_default +8080->80/tcp, http://shop\.example\.com/?->80 +1 of 2$", lines[1]);
        Assert.Equal(new ListEndpointsRequest { Stack = "shop" }, Assert.Single(cluster.Requests));
    }

    [Fact]
    public async Task A_services_replicas_are_shown_with_their_connections()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Endpoints.Add(s_web);
        var lines = (await cluster.OrcAsync(["endpoint", "inspect", "web"])).Output.Split('\n');
        Assert.StartsWith("shop/web: 10.160.0.5 and fd00:1::aa0:5 on shop_default; 8080->80/tcp", lines[0], StringComparison.Ordinal);
        Assert.Matches(@"^web\.1 +worker-1 +10\.160\.16\.2 +running \(healthy\) +yes +12$", lines[2]);
        Assert.Matches(@"^web\.2 +worker-2 +10\.160\.17\.2 +running \(unhealthy\) +no +\?$", lines[3]);
        cluster.Endpoints.Clear();
        Assert.Equal(
            (1, "", "orc: service cron has no address, because it is on no network (see `network_mode` in its "
                + "compose file)\n"),
            await cluster.OrcAsync(["endpoint", "inspect", "cron"]));
    }

    private static BackendStatus Backend(int slot, string address, Health health, Action<BackendStatus> more)
    {
        var observed = new Observed { State = ReplicaState.Running, Health = health, Addresses = { ["shop_default"] = address } };
        var backend = new BackendStatus { Hostname = $"worker-{slot}", Replica = new Replica { Service = "web", Slot = slot, Observed = observed } };
        more(backend);
        return backend;
    }
}

using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class NetworkCommandTests
{
    [Fact]
    public async Task The_list_says_how_full_each_network_is()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Networks.Add(new NetworkStatus
        {
            Network = new Network { Id = "shop_default", Stack = "shop", Subnet = "10.160.0.0/16", Internal = true },
            VirtualIpsUsed = 2, VirtualIps = 4093, BlocksUsed = 3, Blocks = 240,
            Nodes = { Node("worker-1", 4, 253), Node("worker-2", 253, 253), Node("worker-3", 0, 253) },
        });
        cluster.Networks.Add(new NetworkStatus { Network = new Network { Id = "lan", Subnet = "172.28.0.0/26" }, Nodes = { Node("worker-1", 0, 0) } });
        var lines = (await cluster.OrcAsync(["network", "ls"])).Output.Split('\n');
        Assert.Matches(@"^shop_default +10\.160\.0\.0/16 +stack, internal +2 of 4093 +3 of 240 +worker-2 253 of 253, worker-1 4 of 253$", lines[1]);
        Assert.Matches(@"^lan +172\.28\.0\.0/26 +cluster .*worker-1 0 of 0$", lines[2]);
        Assert.Equal("shop_default\nlan\n", (await cluster.OrcAsync(["network", "ls", "-q"])).Output);
    }

    [Fact]
    public async Task A_network_is_made_as_asked()
    {
        await using var cluster = await FakeCluster.StartAsync();
        Assert.Equal((0, "network lan has 172.28.0.0/24\n", ""), await cluster.OrcAsync(["network", "create", "lan", "--subnet", "172.28.0.0/24", "--internal", "--label", "a=b"]));
        var asked = Assert.IsType<CreateNetworkRequest>(Assert.Single(cluster.Requests)).Network;
        Assert.Equal(new CreateNetwork { Name = "lan", Subnet = "172.28.0.0/24", Internal = true, Labels = { ["a"] = "b" } }, asked);
    }

    private static NodeAddresses Node(string name, int used, int addresses) => new() { Hostname = name, Used = used, Addresses = addresses };
}

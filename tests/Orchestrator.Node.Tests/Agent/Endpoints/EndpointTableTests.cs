using System.Net;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

/// <summary>Tests which containers answer at virtual IPs and published ports.</summary>
[AfterGate]
public sealed class EndpointTableTests : BalancedPair
{
    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        Open.AddRange([new NamedServer(One.NetnsPath, "one"), new NamedServer(Two.NetnsPath, "two")]);
    }

    [Fact]
    public async Task A_virtual_ip_is_balanced_over_both_machines_also_for_a_backend_itself()
    {
        await ApplyAsync(Service(One, Two));
        foreach (var client in new[] { One, Two })
            Assert.Equal(["one", "two"], Names(20, () => Client.Tcp(client.NetnsPath, s_virtualIp, 80)));
        Assert.Equal(["one", "two"], Names(20, () => Client.Tcp(A.NetnsPath, s_virtualIp, 80)));
    }

    [Fact]
    public async Task A_published_port_answers_on_every_machine_from_anywhere()
    {
        await ApplyAsync(Service(One, Two));
        foreach (var node in new[] { A, B })
        {
            Assert.Equal(["one", "two"], Names(20, () => Client.Tcp(Stranger.NetnsPath, node.Address, 8080)));
            Assert.Equal(["one", "two"], Names(20, () => Client.Udp(Stranger.NetnsPath, node.Address, 8080)));
            Assert.Equal(["one", "two"], Names(20, () => Client.Tcp(node.NetnsPath, IPAddress.Loopback, 8080)));
            Assert.Equal(["one", "two"], Names(20, () => Client.Udp(node.NetnsPath, IPAddress.Loopback, 8080)));
            Assert.Equal(["one", "two"], Names(20, () => Client.Tcp(node.NetnsPath, node.Address, 8080)));
            Assert.Equal(["one", "two"], Names(20, () => Client.Tcp(One.NetnsPath, node.Address, 8080)));
        }
    }

    [Fact]
    public async Task Row20_A_port_published_on_one_address_is_not_on_the_others()
    {
        var service = Service(One, Two);
        foreach (var port in service.Ports)
            port.HostIp = "127.0.0.1";
        await ApplyAsync(service);
        Assert.Equal(["one", "two"], Names(20, () => Client.Tcp(A.NetnsPath, IPAddress.Loopback, 8080)));
        Assert.Equal("ConnectionRefused", Client.Tcp(Stranger.NetnsPath, A.Address, 8080));
    }

    [Fact]
    public async Task A_removed_backend_gets_nothing_more_and_an_empty_service_refuses_at_once()
    {
        await ApplyAsync(Service(One, Two));
        using var udp = Client.UdpSocket(Stranger.NetnsPath, A.Address, 8080);
        Assert.Contains(Client.Udp(udp).Split(' ')[0], new[] { "one", "two" });
        await ApplyAsync(Service(Two));
        Assert.Equal(["two"], Names(10, () => Client.Tcp(One.NetnsPath, s_virtualIp, 80)));
        Assert.Equal(["two"], Names(10, () => Client.Tcp(Stranger.NetnsPath, A.Address, 8080)));
        Assert.StartsWith("two", Client.Udp(udp), StringComparison.Ordinal);
        await ApplyAsync(Service());
        foreach (var ask in new Func<string>[]
        {
            () => Client.Tcp(One.NetnsPath, s_virtualIp, 80), () => Client.Tcp(A.NetnsPath, s_virtualIp, 80),
            () => Client.Tcp(Stranger.NetnsPath, A.Address, 8080), () => Client.Tcp(A.NetnsPath, IPAddress.Loopback, 8080),
            () => Client.Udp(One.NetnsPath, s_virtualIp, 80), () => Client.Udp(udp),
        })
            Assert.Equal("ConnectionRefused", ask());
        await ApplyAsync(Service(One));
        Assert.StartsWith("one", Client.Udp(udp), StringComparison.Ordinal);
        Assert.Equal(["one"], Names(5, () => Client.Tcp(Two.NetnsPath, s_virtualIp, 80)));
    }

    [Fact]
    public async Task A_host_port_is_on_its_own_machine_and_keeps_the_clients_address()
    {
        await TableA.ApplyAsync(EndpointChange.To([], [new HostPort(Protocol.Tcp, 9090, null, One.Addresses[s_web.Id], 80)]), TestContext.Current.CancellationToken);
        Assert.Equal($"one {Stranger.Address}", Client.Tcp(Stranger.NetnsPath, A.Address, 9090));
        Assert.StartsWith("one", Client.Tcp(A.NetnsPath, IPAddress.Loopback, 9090), StringComparison.Ordinal);
        Assert.StartsWith("one", Client.Tcp(One.NetnsPath, A.Address, 9090), StringComparison.Ordinal);
        Assert.StartsWith("one", Client.Tcp(Two.NetnsPath, A.Address, 9090), StringComparison.Ordinal);
        Assert.Equal("ConnectionRefused", Client.Tcp(Stranger.NetnsPath, B.Address, 9090));
    }

    /// <summary>Load balancing on a /24 network works as on a /16, also after the network was removed and added
    /// again.</summary>
    [Fact]
    public async Task A_small_network_is_balanced_as_a_large_one()
    {
        var small = new ClusterNetwork("lan", 102, IPNetwork.Parse("172.28.0.0/24"), false)
        {
            VirtualIps = IPNetwork.Parse("172.28.0.0/26"),
            Ranges = [new(16, IPNetwork.Parse("172.28.0.64/29")), new(17, IPNetwork.Parse("172.28.0.72/29"))],
        };
        for (var round = 0; round < 2; round++)
        {
            await PlanAsync([s_web, small]);
            var (three, four) = (await A.AttachAsync("three", small.Id), await B.AttachAsync("four", small.Id));
            using var third = new NamedServer(three.NetnsPath, "three");
            using var fourth = new NamedServer(four.NetnsPath, "four");
            var service = Service();
            service.Networks[0] = new EndpointNetwork { NetworkId = small.Id, VirtualIp = "172.28.0.10" };
            service.Networks[0].Backends.AddRange(new[] { three, four }.Select(b => new Backend { ReplicaId = b.ContainerId, Address = b.Addresses[small.Id].ToString() }));
            await ApplyAsync(service);
            foreach (var client in new[] { three.NetnsPath, four.NetnsPath, A.NetnsPath })
                Assert.Equal(["four", "three"], Names(20, () => Client.Tcp(client, IPAddress.Parse("172.28.0.10"), 80)));
            foreach (var node in new[] { A, B })
                Assert.Equal(["four", "three"], Names(20, () => Client.Tcp(Stranger.NetnsPath, node.Address, 8080)));
            Assert.Equal("TimedOut", Client.Tcp(One.NetnsPath, IPAddress.Parse("172.28.0.10"), 80));
            await A.Networks.DetachAsync("three", TestContext.Current.CancellationToken);
            await B.Networks.DetachAsync("four", TestContext.Current.CancellationToken);
            await PlanAsync([s_web]);
            await ApplyAsync(Service(One, Two));
            Assert.Equal(["one", "two"], Names(20, () => Client.Tcp(Stranger.NetnsPath, A.Address, 8080)));
        }
    }

    [Fact]
    public async Task A_service_that_goes_as_networks_change_leaves_nothing_behind()
    {
        await ApplyAsync(Service(One, Two));
        await PlanAsync([s_web, s_back]);
        var change = new EndpointChange { Services = { ["shop/web"] = null } };
        await TableA.ApplyAsync(change, TestContext.Current.CancellationToken);
        Assert.Equal("ConnectionRefused", Client.Tcp(Stranger.NetnsPath, A.Address, 8080));
    }

    private async Task PlanAsync(ClusterNetwork[] networks)
    {
        await A.EnsureAsync(new NetworkPlan(16, A.Address, networks, [B.AsPeer(17)]));
        await B.EnsureAsync(new NetworkPlan(17, B.Address, networks, [A.AsPeer(16)]));
    }

    [Fact]
    public async Task The_table_outlives_its_agent_and_comes_back_when_it_was_taken_away()
    {
        await ApplyAsync(Service(One, Two));
        var restarted = new EndpointTable(A.NewNetworks(), A.Thread);
        Assert.Equal(["one", "two"], Names(10, () => Client.Tcp(One.NetnsPath, s_virtualIp, 80)));
        await restarted.ApplyAsync(EndpointChange.To([Service(Two)]), TestContext.Current.CancellationToken);
        Assert.Equal(["two"], Names(10, () => Client.Tcp(One.NetnsPath, s_virtualIp, 80)));
        A.Run("nft", "flush", "ruleset");
        await restarted.ApplyAsync(EndpointChange.To([Service(Two)]), TestContext.Current.CancellationToken);
        Assert.Equal(["two"], Names(10, () => Client.Tcp(One.NetnsPath, s_virtualIp, 80)));
        await restarted.RemoveAllAsync();
        Assert.DoesNotContain(Ruleset.Table, A.Run("nft", "list", "tables"), StringComparison.Ordinal);
    }

    private static string[] Names(int count, Func<string> ask) =>
        [.. Enumerable.Range(0, count).Select(_ => ask().Split(' ')[0]).Distinct().Order(StringComparer.Ordinal)];
}

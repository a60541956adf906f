using System.Net;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux.Netlink;
using Xunit;

namespace Orchestrator.Tests.Engine.Networks;

/// <summary>The networks of containers leave the machine's other traffic as it was.</summary>
[AfterGate]
public sealed class SurroundingsTests
{
    private static readonly ClusterNetwork s_web = new("web", 4097, IPNetwork.Parse("10.160.0.0/16"), Internal: false);

    [Theory]
    [InlineData("0", false)]
    [InlineData("1", true)]
    public async Task A_worker_routes_for_its_neighbours_only_if_it_did_before(string forwarded, bool routes)
    {
        Lab.RequireRoot();
        await using var lab = new Lab();
        var (worker, neighbour, inner) = (lab.AddHost(1), lab.AddHost(2), lab.AddHost(3));
        worker.Run("sh", "-ec", $"echo {forwarded} >/proc/sys/net/ipv4/ip_forward; "
            + $"ip link add lan type veth peer name lan netns {inner.NetnsPath}; "
            + "ip addr add 192.168.5.1/24 dev lan; ip link set lan up");
        inner.Run("sh", "-ec", "ip addr add 192.168.5.2/24 dev lan; ip link set lan up; "
            + $"ip route add {neighbour.Address} via 192.168.5.1");
        neighbour.Run("ip", "route", "add", "192.168.5.0/24", "via", worker.Address.ToString());

        await worker.EnsureAsync(new NetworkPlan(16, worker.Address, [s_web], []));
        await worker.Networks.MendAsync(TestContext.Current.CancellationToken);

        Shell.Run((await worker.AttachAsync("one", s_web.Id)).NetnsPath, "ping", "-c1", "-W10", "192.168.5.2");
        Assert.Equal(routes, Shell.Try(neighbour.NetnsPath, "ping", "-c1", routes ? "-W10" : "-W1", "192.168.5.2")
            .Code == 0);
    }

    [Theory]
    [InlineData("nft flush ruleset")]
    [InlineData("ip rule add priority 77 table 77; ip rule del priority 77")]
    public async Task Removed_rules_are_noticed_at_once(string removal)
    {
        Lab.RequireRoot();
        await using var lab = new Lab();
        var worker = lab.AddHost(1);
        await worker.EnsureAsync(new NetworkPlan(16, worker.Address, [s_web], []));
        using var watch = worker.Ask(_ => new RemovalWatch());
        await worker.Networks.MendAsync(TestContext.Current.CancellationToken);
        Assert.False(watch.HasSeenRemoval());
        Assert.False(await watch.WaitForEventAsync(TimeSpan.Zero, TestContext.Current.CancellationToken));
        var waiting = watch.WaitForEventAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);

        worker.Run("sh", "-ec", removal);

        Assert.True(await waiting);
        Assert.True(watch.HasSeenRemoval());
    }

    [Theory]
    [InlineData("nft flush ruleset", "nft list ruleset | grep -q from_4097")]
    [InlineData("nft 'add table ip filter; add chain ip filter DOCKER-USER'", "nft list table ip filter | grep -q orc")]
    [InlineData("echo 0 >/proc/sys/net/ipv4/ip_forward", "[ $(nft list tables ip | wc -l) = 2 ]")]
    public async Task A_firewall_that_was_found_in_order_is_checked_again_after_a_change(string change, string check)
    {
        Lab.RequireRoot();
        await using var lab = new Lab();
        var worker = lab.AddHost(1);
        worker.Run("sh", "-ec", "echo 1 >/proc/sys/net/ipv4/ip_forward");
        await worker.EnsureAsync(new NetworkPlan(16, worker.Address, [s_web], []));
        await worker.Networks.MendAsync(TestContext.Current.CancellationToken);
        worker.Run("sh", "-ec", change);
        Assert.NotEqual(0, Shell.Try(worker.NetnsPath, "sh", "-ec", check).Code);

        await worker.Networks.MendAsync(TestContext.Current.CancellationToken);

        Assert.Equal(0, Shell.Try(worker.NetnsPath, "sh", "-ec", check).Code);
    }

    [Fact]
    public async Task Only_the_routes_of_the_machine_are_reported()
    {
        Lab.RequireRoot();
        await using var lab = new Lab();
        var worker = lab.AddHost(1);
        await worker.EnsureAsync(new NetworkPlan(16, worker.Address, [s_web], []));
        worker.Run("ip", "route", "add", "172.30.0.0/15", "via", "192.0.2.77");

        var routes = worker.Ask(_ => MachineSurroundings.Routes().Select(route => route.ToString()).ToList());

        Assert.Equal(["172.30.0.0/15", "192.0.2.0/24"], routes);
        Assert.Equal("172.29.0.0/16", worker.Ask(_ => MachineNetwork.Choose([], []))!.Subnet.ToString());
    }

    [Fact]
    public async Task Behind_NAT_the_MTU_is_that_of_the_outgoing_interface()
    {
        Lab.RequireRoot();
        await using var lab = new Lab();
        var worker = lab.AddHost(1);

        await worker.EnsureAsync(new NetworkPlan(16, IPAddress.Parse("203.0.113.9"), [s_web], []) { Mtu = 1300 });

        var container = await worker.AttachAsync("one", s_web.Id);
        Assert.Contains("mtu 1250", Shell.Run(container.NetnsPath, "ip", "link"), StringComparison.Ordinal);
    }
}

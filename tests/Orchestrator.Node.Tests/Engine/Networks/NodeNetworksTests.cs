using System.Net;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;
using Xunit;

namespace Orchestrator.Tests.Engine.Networks;

[AfterGate]
public sealed class NodeNetworksTests() : HostPair(s_web, s_back)
{
    [Fact]
    public async Task Containers_on_two_machines_reach_each_other_with_the_largest_packet()
    {
        var one = await A.AttachAsync("one", s_web.Id);
        var two = await B.AttachAsync("two", s_web.Id);
        Shell.Run(one.NetnsPath, "ping", "-c1", "-W2", "-M", "do", "-s", "1422", two.Addresses[s_web.Id].ToString());
        using var server = new NamedServer(two.NetnsPath, "two");
        Assert.Equal($"two {one.Addresses[s_web.Id]}", Client.Tcp(one.NetnsPath, two.Addresses[s_web.Id], 80));
    }

    /// <summary>If a stack is removed while its agent is disconnected, the agent hears of the removed network before it
    /// stops the containers.</summary>
    [Fact]
    public async Task A_network_can_leave_the_plan_before_its_containers_end()
    {
        await A.AttachAsync("web", s_web.Id);
        await A.EnsureAsync(Plan() with { Networks = [s_back] });
        await A.Networks.MendAsync(TestContext.Current.CancellationToken);
        await A.Networks.DetachAsync("web", TestContext.Current.CancellationToken);
        Assert.Empty(A.Networks.Attachments);
    }

    [Fact]
    public async Task A_container_reaches_only_its_own_networks()
    {
        var web = await A.AttachAsync("web", s_web.Id);
        var back = await B.AttachAsync("back", s_back.Id);
        var both = await A.AttachAsync("both", s_back.Id, s_web.Id);
        using var server = new NamedServer(back.NetnsPath, "back");
        using var bothServer = new NamedServer(both.NetnsPath, "both");
        Assert.Equal("TimedOut", Client.Tcp(web.NetnsPath, back.Addresses[s_back.Id], 80));
        Assert.Equal("TimedOut", Client.Tcp(web.NetnsPath, both.Addresses[s_back.Id], 80));
        Assert.Equal($"back {both.Addresses[s_back.Id]}", Client.Tcp(both.NetnsPath, back.Addresses[s_back.Id], 80));
        Assert.Equal($"both {web.Addresses[s_web.Id]}", Client.Tcp(web.NetnsPath, both.Addresses[s_web.Id], 80));
    }

    [Fact]
    public async Task Only_a_network_that_is_not_internal_leads_out_and_nothing_leads_in()
    {
        var outside = AddHost(9);
        using var server = new NamedServer(outside.NetnsPath, "outside");
        var web = await A.AttachAsync("web", s_web.Id);
        var back = await A.AttachAsync("back", s_back.Id);
        var both = await A.AttachAsync("both", s_back.Id, s_web.Id);
        using var inside = new NamedServer(web.NetnsPath, "web");
        Assert.Equal($"outside {A.Address}", Client.Tcp(web.NetnsPath, outside.Address, 80));
        Assert.Equal($"outside {A.Address}", Client.Tcp(both.NetnsPath, outside.Address, 80));
        Assert.Equal("NetworkUnreachable", Client.Tcp(back.NetnsPath, outside.Address, 80));
        Shell.Run(back.NetnsPath, "ip", "route", "add", "default", "via", back.Gateway!.ToString());
        Assert.Equal("TimedOut", Client.Tcp(back.NetnsPath, outside.Address, 80));
        outside.Run("ip", "route", "add", s_web.Subnet.ToString(), "via", A.Address.ToString());
        Assert.Equal("TimedOut", Client.Tcp(outside.NetnsPath, web.Addresses[s_web.Id], 80));
    }

    [Fact]
    public async Task A_container_cannot_reach_the_machines_loopback_or_send_as_another()
    {
        var one = await A.AttachAsync("one", s_web.Id);
        var two = await A.AttachAsync("two", s_web.Id);
        using var local = new NamedServer(A.NetnsPath, "machine", 7777);
        Shell.Run(
            one.NetnsPath, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/conf/eth0/route_localnet; "
            + $"ip addr del 127.0.0.1/8 dev lo; ip route add 127.0.0.1 via {one.Gateway} dev eth0");
        Assert.Equal("TimedOut", Client.Tcp(one.NetnsPath, IPAddress.Loopback, 7777));
        using var server = new NamedServer(two.NetnsPath, "two");
        Shell.Run(one.NetnsPath, "ip", "addr", "add", "10.160.16.200/32", "dev", "eth0");
        Shell.Run(
            one.NetnsPath, "ip", "route", "replace", two.Addresses[s_web.Id] + "/32", "via", one.Gateway!.ToString(),
            "dev", "eth0", "src", "10.160.16.200");
        Assert.Equal("TimedOut", Client.Tcp(one.NetnsPath, two.Addresses[s_web.Id], 80));
    }

    [Fact]
    public async Task An_unknown_address_of_a_network_is_refused_at_once()
    {
        var one = await A.AttachAsync("one", s_web.Id);
        foreach (var nowhere in new[] { "10.160.0.77", "10.160.99.2", "10.160.16.99" })
            Assert.Contains(Client.Tcp(one.NetnsPath, IPAddress.Parse(nowhere), 80), new[] { "HostUnreachable", "NetworkUnreachable" });
    }

    [Fact]
    public async Task Ensuring_the_same_plan_again_changes_nothing_in_the_kernel()
    {
        await A.AttachAsync("one", s_web.Id);
        var before = Kernel(A);
        await A.EnsureAsync(Plan());
        Assert.Equal(before, Kernel(A));
    }

    [Fact]
    public async Task What_leaves_the_plan_leaves_the_kernel_and_what_was_broken_is_mended()
    {
        var whole = Kernel(A);
        await A.EnsureAsync(Plan() with { Networks = [s_web], Peers = [] });
        Assert.DoesNotContain("10.161.", Kernel(A), StringComparison.Ordinal);
        Assert.DoesNotContain("10.160.17.0", Kernel(A), StringComparison.Ordinal);
        A.Run("ip", "link", "del", "orc-vx100");
        A.Run("nft", "flush", "ruleset");
        await A.EnsureAsync(Plan());
        Assert.Equal(whole, Kernel(A));
    }

    [Fact]
    public async Task A_restarted_agent_finds_its_containers_and_mends_what_a_crash_left_half_made()
    {
        var one = await A.AttachAsync("one", s_web.Id, s_back.Id);
        A.Run("ip", "link", "del", Addressing.Veth("one", s_back.Id));
        Namespaces.DeleteNetwork((await A.AttachAsync("two", s_web.Id)).NetnsPath);
        await File.WriteAllTextAsync(Path.Combine(Path.GetDirectoryName(one.NetnsPath)!, "never-recorded"), "", TestContext.Current.CancellationToken);
        A.Networks = A.NewNetworks();
        Assert.Equal(["one", "two"], A.Networks.Attachments.Select(a => a.ContainerId).Order(StringComparer.Ordinal));
        await A.EnsureAsync(Plan());
        Assert.Equal(one.Addresses, (await A.AttachAsync("one", s_web.Id, s_back.Id)).Addresses);
        var two = await A.AttachAsync("two", s_web.Id);
        foreach (var network in new[] { s_web, s_back })
            Shell.Run(one.NetnsPath, "ping", "-c1", "-W2", Addressing.PartOf(network, 16)!.Gateway.ToString());
        Shell.Run(one.NetnsPath, "ping", "-c1", "-W2", two.Addresses[s_web.Id].ToString());
        Assert.Equal(["one", "two"], Directory.GetFiles(Path.GetDirectoryName(one.NetnsPath)!).Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_detached_container_leaves_nothing_and_its_address_rests()
    {
        var before = Kernel(A);
        var one = await A.AttachAsync("one", s_web.Id);
        await A.Networks.DetachAsync("one", TestContext.Current.CancellationToken);
        // The kernel removes a network namespace a little later.
        await Wait.UntilAsync(() => Kernel(A) == before);
        Assert.False(File.Exists(one.NetnsPath));
        Assert.NotEqual(one.Addresses[s_web.Id], (await A.AttachAsync("two", s_web.Id)).Addresses[s_web.Id]);
    }

    [Fact]
    public async Task Removing_all_leaves_the_machine_as_it_was()
    {
        var fresh = AddHost(3);
        var before = Kernel(fresh);
        await fresh.EnsureAsync(Plan() with { Number = 18, UnderlayAddress = fresh.Address });
        await fresh.AttachAsync("one", s_web.Id);
        await fresh.Networks.RemoveAllAsync(TestContext.Current.CancellationToken);
        Assert.Equal(before, Kernel(fresh));
    }

    /// <summary>A firewall that is loaded again deletes the nftables rules, and systemd-networkd deletes the routing
    /// rules.</summary>
    [Fact]
    public async Task Rules_that_others_take_away_are_put_back()
    {
        await A.EnsureAsync(Plan());
        var before = Kernel(A);
        A.Run("nft", "flush", "ruleset");
        foreach (var priority in new[] { "31000", "31042", "31256" })
            A.Run("ip", "rule", "del", "pref", priority);
        Assert.NotEqual(before, Kernel(A));
        await A.Networks.MendAsync(TestContext.Current.CancellationToken);
        Assert.Equal(before, Kernel(A));
    }

    [Fact]
    public async Task Docker_on_the_same_machine_does_not_cut_the_networks()
    {
        A.Run("nft", "table ip filter { chain DOCKER-USER { counter return; }; chain FORWARD { type filter hook forward priority filter; policy drop; jump DOCKER-USER; }; }");
        var before = A.Run("nft", "list table ip filter");
        var one = await A.AttachAsync("one", s_web.Id);
        var two = await B.AttachAsync("two", s_web.Id);
        using var server = new NamedServer(two.NetnsPath, "two");
        Assert.Equal("TimedOut", Client.Tcp(one.NetnsPath, two.Addresses[s_web.Id], 80));
        await A.EnsureAsync(Plan());
        await A.EnsureAsync(Plan());
        Assert.StartsWith("two", Client.Tcp(one.NetnsPath, two.Addresses[s_web.Id], 80), StringComparison.Ordinal);
        await A.Networks.RemoveAllAsync(TestContext.Current.CancellationToken);
        Assert.Equal(CountersOut(before), CountersOut(A.Run("nft", "list table ip filter")));
    }

    private static string CountersOut(string rules) => System.Text.RegularExpressions.Regex.Replace(rules, "[0-9]+", "N");

    /// <summary>In a subnet smaller than a /16, each node has several small ranges of addresses. Containers in all of
    /// them must be reachable.</summary>
    [Fact]
    public async Task A_small_subnet_carries_containers_between_machines_and_says_when_it_is_full()
    {
        var small = new ClusterNetwork("lan", 102, IPNetwork.Parse("172.28.0.0/24"), false)
        {
            VirtualIps = IPNetwork.Parse("172.28.0.0/26"),
            Ranges = [Share(16, 64), Share(17, 72), Share(17, 80)],
        };
        await A.EnsureAsync(Plan() with { Networks = [s_web, small] });
        await B.EnsureAsync(new NetworkPlan(17, B.Address, [s_web, small], [new NetworkPeer(A.Address, 16)]));
        var one = await A.AttachAsync("one", small.Id);
        Assert.Equal(("172.28.0.65", "172.28.0.64"), ($"{one.Addresses[small.Id]}", $"{one.Gateway}"));
        var others = new List<IPAddress>();
        for (var i = 0; i < 15; i++)
            others.Add((await B.AttachAsync($"other{i}", small.Id)).Addresses[small.Id]);
        Assert.Equal(["172.28.0.73", "172.28.0.87"], new[] { others[0], others[^1] }.Select(a => a.ToString()));
        foreach (var other in new[] { others[0], others[^1] })
            Shell.Run(one.NetnsPath, "ping", "-c1", "-W2", "-M", "do", "-s", "1422", other.ToString());
        var full = await Assert.ThrowsAsync<NetworkFullException>(() => B.AttachAsync("late", small.Id));
        Assert.Equal(("lan", 15), (full.NetworkId, full.Addresses));
        await B.Networks.DetachAsync("other3", TestContext.Current.CancellationToken);
        Assert.Equal(others[3], (await B.AttachAsync("late", small.Id)).Addresses[small.Id]);

        static NodeRange Share(int block, int first) => new(block, IPNetwork.Parse($"172.28.0.{first}/29"));
    }

    [Fact]
    public async Task The_default_route_and_the_names_of_interfaces_are_as_asked()
    {
        var front = new ClusterNetwork("shop_front", 103, IPNetwork.Parse("10.162.0.0/16"), false);
        await A.EnsureAsync(Plan() with { Networks = [s_web, s_back, front] });
        var one = await A.Networks.AttachAsync("one", [new(s_back.Id), new(s_web.Id, InterfaceName: "eth0"), new(front.Id, GatewayPriority: 1)], TestContext.Current.CancellationToken);
        Assert.Equal(one.Addresses[front.Id], one.Outward);
        var routes = Shell.Run(one.NetnsPath, "ip", "route");
        Assert.Contains("default via 10.162.16.1 dev eth2", routes, StringComparison.Ordinal);
        Assert.Contains("10.160.0.0/16 via 10.160.16.1 dev eth0", routes, StringComparison.Ordinal);
        Assert.Contains("10.161.0.0/16 via 10.161.16.1 dev eth1", routes, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_running_container_is_put_on_another_network_and_taken_off_again()
    {
        var (one, two) = (await A.AttachAsync("one", s_web.Id), await B.AttachAsync("two", s_back.Id));
        using var server = new NamedServer(two.NetnsPath, "two");
        for (var round = 0; round < 2; round++)
        {
            Assert.Equal("TimedOut", Client.Tcp(one.NetnsPath, two.Addresses[s_back.Id], 80));
            var both = await A.Networks.ConnectAsync("one", new NetworkJoin(s_back.Id), TestContext.Current.CancellationToken);
            await A.Networks.AwaitRunningAsync("one", TestContext.Current.CancellationToken);
            Assert.Equal($"two {both.Addresses[s_back.Id]}", Client.Tcp(one.NetnsPath, two.Addresses[s_back.Id], 80));
            await A.Networks.DisconnectAsync("one", s_back.Id, TestContext.Current.CancellationToken);
        }
        Assert.Equal(one.Addresses, A.Networks.Find("one")!.Addresses);
        Shell.Run(one.NetnsPath, "ping", "-c1", "-W2", one.Gateway!.ToString());
    }

    /// <summary>Each node has a separate interface for the containers' traffic, and a router connects the subnets of
    /// these interfaces.</summary>
    [Fact]
    public async Task Nodes_on_different_subnets_send_what_the_narrower_one_can_take()
    {
        var router = AddHost(5);
        router.Run("ip", "addr", "add", "198.51.100.5/24", "dev", "eth0");
        router.Run("ip", "addr", "add", "203.0.113.5/24", "dev", "eth0");
        router.Run("sysctl", "-qw", "net.ipv4.ip_forward=1");
        var (far, near) = (IPAddress.Parse("198.51.100.1"), IPAddress.Parse("203.0.113.1"));
        foreach (var (host, own, other) in new[] { (A, far, "203.0.113.0/24"), (B, near, "198.51.100.0/24") })
        {
            host.Run("ip", "link", "add", "data0", "link", "eth0", "type", "macvlan", "mode", "bridge");
            host.Run("ip", "addr", "add", $"{own}/24", "dev", "data0");
            host.Run("ip", "link", "set", "data0", "up", "mtu", host == A ? "1500" : "1400");
            host.Run("ip", "route", "add", other, "via", own.ToString()[..^1] + "5");
        }
        await A.EnsureAsync(new NetworkPlan(16, far, [s_web], [new NetworkPeer(near, 17, 1400)]));
        await B.EnsureAsync(new NetworkPlan(17, near, [s_web], [new NetworkPeer(far, 16, 1500)]));
        var (one, two) = (await A.AttachAsync("one", s_web.Id), await B.AttachAsync("two", s_web.Id));
        foreach (var (from, to) in new[] { (one, two), (two, one) })
            Shell.Run(from.NetnsPath, "ping", "-c1", "-W2", "-M", "do", "-s", "1322", to.Addresses[s_web.Id].ToString());
        Assert.NotEqual(0, Shell.Try(one.NetnsPath, "ping", "-c1", "-W1", "-M", "do", "-s", "1323", two.Addresses[s_web.Id].ToString()).Code);
    }

    [Fact]
    public async Task An_unknown_network_is_refused_by_name()
    {
        var e = await Assert.ThrowsAsync<InvalidOperationException>(() => A.AttachAsync("one", "nothing"));
        Assert.Equal("network nothing is not on this node; there are: shop_default, shop_back", e.Message);
        Assert.Empty(A.Networks.Attachments);
    }

    private NetworkPlan Plan() => new(16, A.Address, [s_web, s_back], [B.AsPeer(17)]);

    private static string Kernel(LabHost host) => host.Ask(route => string.Join('\n',
        [
            .. route.Links().Select(l => $"{l.Name} {l.Kind} {l.Up} {l.Mtu} {l.Mac} {l.Vxlan}").Order(StringComparer.Ordinal),
            .. route.Addresses().Select(a => $"{a.Address}/{a.PrefixLength}").Order(StringComparer.Ordinal),
            .. route.Routes(OverlayDevices.RouteProtocol).Select(r => $"{r.Destination} {r.Via} {r.OnLink} {r.Source}").Order(StringComparer.Ordinal),
            .. route.Neighbours().Select(n => $"{n.Address} {n.Mac}").Order(StringComparer.Ordinal),
            .. route.ForwardingEntries().Select(e => $"{e.Mac} {e.Remote}").Order(StringComparer.Ordinal),
        ])) + host.Run("ip", "rule") + host.Run("nft", "list", "ruleset");
}

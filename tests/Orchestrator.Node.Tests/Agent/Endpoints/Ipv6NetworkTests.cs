using System.Net;
using System.Net.Sockets;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

/// <summary>Tests networks with IPv4 and IPv6. Two machines run one container each, and a third machine is outside of
/// the cluster.</summary>
[AfterGate]
public sealed class Ipv6NetworkTests() : HostPair(s_dual, s_other, s_back)
{
    private static readonly ClusterNetwork s_dual = s_web with { Ipv6 = IPNetwork.Parse("fd00:1:2:64::/64") };
    private static readonly ClusterNetwork s_other = new("other", 103, IPNetwork.Parse("10.162.0.0/16"), false) { Ipv6 = IPNetwork.Parse("fd00:1:2:67::/64") };
    private static readonly IPAddress s_virtualIp = IPAddress.Parse("fd00:1:2:64::aa0:5");

    private readonly List<IDisposable> _open = [];
    private LabHost _stranger = null!;
    private EndpointTable _tableA = null!, _tableB = null!;
    private Attachment _one = null!, _two = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _stranger = AddHost(9);
        foreach (var host in new[] { A, B, _stranger })
            host.Run("ip", "addr", "add", $"{AddressOf(host)}/64", "dev", "eth0", "nodad");
        ClusterNetwork[] networks = [s_dual, s_other, s_back];
        await A.EnsureAsync(new NetworkPlan(16, A.Address, networks, [AsPeer(B, 17)]));
        await B.EnsureAsync(new NetworkPlan(17, B.Address, networks, [AsPeer(A, 16)]));
        (_tableA, _tableB) = (new EndpointTable(A.Networks, A.Thread), new EndpointTable(B.Networks, B.Thread));
        (_one, _two) = (await A.AttachAsync("one", s_dual.Id), await B.AttachAsync("two", s_dual.Id));
        _open.AddRange([_tableA, _tableB, new NamedServer(_one.NetnsPath, "one"), new NamedServer(_two.NetnsPath, "two")]);
    }

    public override ValueTask DisposeAsync()
    {
        _open.ForEach(o => o.Dispose());
        return base.DisposeAsync();
    }

    [Fact]
    public async Task Containers_reach_each_other_and_the_outside_and_nobody_else_reaches_them()
    {
        Shell.Run(_one.NetnsPath, "ping", "-6", "-c1", "-W2", "-M", "do", "-s", "1402", $"{AddressOf(_two)}");
        Assert.Equal($"two {AddressOf(_one)}", Client.Tcp(_one.NetnsPath, AddressOf(_two), 80));
        using var outside = new NamedServer(_stranger.NetnsPath, "outside");
        Assert.Equal($"outside {AddressOf(A)}", Client.Tcp(_one.NetnsPath, AddressOf(_stranger), 80));
        _stranger.Run("ip", "route", "add", s_dual.Ipv6.ToString()!, "via", AddressOf(A).ToString());
        Assert.Equal("TimedOut", Client.Tcp(_stranger.NetnsPath, AddressOf(_one), 80));
        var (other, back) = (await A.AttachAsync("other", s_other.Id), await A.AttachAsync("back", s_back.Id));
        Assert.Equal("TimedOut", Client.Tcp(other.NetnsPath, AddressOf(_one), 80));
        Assert.Equal("NetworkUnreachable", Client.Tcp(back.NetnsPath, AddressOf(_one), 80));
        Assert.Contains(Client.Tcp(_one.NetnsPath, IPAddress.Parse("fd00:1:2:64::aa0:1063"), 80), new[] { "HostUnreachable", "NetworkUnreachable" });
    }

    [Fact]
    public async Task A_container_cannot_send_as_another_nor_reach_the_control_planes_ports()
    {
        using var server = new NamedServer(B.NetnsPath, "server", 4600);
        using var local = new NamedServer(A.NetnsPath, "server", 4600);
        await A.EnsureAsync(new NetworkPlan(16, A.Address, [s_dual], [AsPeer(B, 17)]) { Closed = [new(B.Address, 4600)] });
        foreach (var address in new[] { AddressOf(A), AddressOf(B), IPAddress.Parse("fd00:1:2:64::aa0:1001") })
            Assert.Equal("ConnectionRefused", Client.Tcp(_one.NetnsPath, address, 4600));
        Shell.Run(_one.NetnsPath, "ip", "addr", "add", "fd00:1:2:64::aa0:10c8/128", "dev", "eth0", "nodad");
        Shell.Run(_one.NetnsPath, "ip", "route", "replace", $"{AddressOf(_two)}/128", "via", "fd00:1:2:64::aa0:1001", "dev", "eth0", "src", "fd00:1:2:64::aa0:10c8");
        Assert.Equal("TimedOut", Client.Tcp(_one.NetnsPath, AddressOf(_two), 80));
    }

    [Fact]
    public async Task Virtual_ips_and_published_ports_are_balanced_and_containers_see_their_clients()
    {
        await ApplyAsync(Service(_one, _two));
        foreach (var client in new[] { _one.NetnsPath, _two.NetnsPath, A.NetnsPath })
            Assert.Equal(["one", "two"], Names(() => Client.Tcp(client, s_virtualIp, 80)));
        foreach (var node in new[] { A, B })
        {
            Assert.Equal([$"one {AddressOf(_stranger)}", $"two {AddressOf(_stranger)}"], Seen(() => Client.Tcp(_stranger.NetnsPath, AddressOf(node), 8080)));
            Assert.Equal([$"one {AddressOf(_stranger)}", $"two {AddressOf(_stranger)}"], Seen(() => Client.Udp(_stranger.NetnsPath, AddressOf(node), 8080)));
            Assert.Equal(["one", "two"], Names(() => Client.Tcp(_one.NetnsPath, AddressOf(node), 8080)));
            Assert.Equal(["one", "two"], Names(() => Client.Tcp(A.NetnsPath, AddressOf(node), 8080)));
        }
        // The kernel accepts no answers to ::1 from other machines. Only Ipv6Ports can publish ports on this address,
        // and it does not run here.
        Assert.Equal("ConnectionRefused", Client.Tcp(A.NetnsPath, IPAddress.IPv6Loopback, 8080));
        var sticky = Service(_one, _two);
        sticky.Sticky = true;
        await ApplyAsync(sticky);
        Assert.Single(Seen(() => Client.Tcp(_stranger.NetnsPath, AddressOf(A), 8080)));
        await ApplyAsync(Service(_two));
        Assert.Equal(["two"], Names(() => Client.Tcp(_one.NetnsPath, s_virtualIp, 80)));
        await ApplyAsync(Service());
        Assert.Equal("ConnectionRefused", Client.Tcp(_one.NetnsPath, s_virtualIp, 80));
        Assert.Equal("ConnectionRefused", Client.Tcp(_stranger.NetnsPath, AddressOf(A), 8080));
    }

    [Theory]
    [InlineData("0.0.0.0", "", false)]
    [InlineData("", "10.0.0.0/8", false)]
    [InlineData("", "2001:db8:1::/48", false)]
    [InlineData("", "2001:db8::9", true)]
    [InlineData("", "2001:db8::/61", true)]
    [InlineData("::", "", true)]
    public async Task A_port_answers_over_IPv6_only_as_its_file_says(string address, string allowed, bool answers)
    {
        var service = Service(_one);
        service.Ports[0].HostIp = address;
        if (allowed.Length > 0)
            service.Ports[0].Allow.Add(allowed);
        await ApplyAsync(Service(_one));
        await ApplyAsync(service);
        Assert.Equal(
            answers ? $"one {AddressOf(_stranger)}" : "ConnectionRefused",
            Client.Tcp(_stranger.NetnsPath, AddressOf(A), 8080));
    }

    [Fact]
    public async Task A_guarded_service_answers_its_callers_alone()
    {
        var stranger = await A.AttachAsync("stranger", s_dual.Id);
        var service = Service(_two);
        service.Guarded = true;
        service.Networks[0].Callers.Add($"{_one.Addresses[s_dual.Id]}");
        var change = EndpointChange.To([service]);
        change.Containers["two"] = new PublishedContainer([], _two.Addresses) { ServiceId = service.ServiceId, IsGuarded = true };
        await _tableA.ApplyAsync(EndpointChange.To([service]), TestContext.Current.CancellationToken);
        await _tableB.ApplyAsync(change, TestContext.Current.CancellationToken);
        foreach (var address in new[] { s_virtualIp, AddressOf(_two) })
        {
            Assert.StartsWith("two", Client.Tcp(_one.NetnsPath, address, 80), StringComparison.Ordinal);
            Assert.Equal("ConnectionRefused", Client.Tcp(stranger.NetnsPath, address, 80));
        }
    }

    [Fact]
    public async Task Connections_to_a_container_that_vanished_are_reset()
    {
        // The kernel completes connections to a listening socket, so no program needs to accept them.
        using var listening = Namespaces.InNetwork(_two.NetnsPath, () => new Socket(SocketType.Stream, ProtocolType.Tcp));
        listening.Bind(new IPEndPoint(IPAddress.IPv6Any, 81));
        listening.Listen();
        var service = Service(_two);
        service.Ports[0].Target = 81;
        await ApplyAsync(service);
        Socket[] clients = [Connect(_one.NetnsPath, s_virtualIp, 81), Connect(_stranger.NetnsPath, AddressOf(A), 8080)];
        await _tableB.ApplyAsync(EndpointChange.To([Service()]), TestContext.Current.CancellationToken);
        await B.Networks.DetachAsync("two", TestContext.Current.CancellationToken);
        await _tableB.ResetConnectionsAsync([new IPNetwork(_two.Addresses[s_dual.Id], 32)]);
        foreach (var client in clients)
            using (client)
                Assert.Equal(SocketError.ConnectionReset, Assert.Throws<SocketException>(() => client.Receive(new byte[1])).SocketErrorCode);
    }

    [Fact]
    public async Task A_way_that_takes_small_packets_alone_carries_it_in_parts()
    {
        await A.EnsureAsync(new NetworkPlan(16, A.Address, [s_dual, s_back], [AsPeer(B, 17) with { Mtu = 1280 }]));
        var three = await A.AttachAsync("three", s_dual.Id);
        Shell.Run(three.NetnsPath, "ping", "-6", "-c1", "-W2", "-M", "do", "-s", "1232", $"{AddressOf(_two)}");
        Assert.Equal($"two {AddressOf(three)}", Client.Tcp(three.NetnsPath, AddressOf(_two), 80));
        Assert.Contains("mtu 1230 ", A.Run("ip", "link", "show", Addressing.Device(s_back.Vni)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_container_accepts_packets_for_its_address_as_soon_as_it_may_start()
    {
        for (var i = 0; i < 100; i++)
        {
            var late = await A.AttachAsync($"late{i}", s_dual.Id);
            using (var inside = Namespaces.InNetwork(late.NetnsPath, () => new RouteSocket()))
                Assert.Contains(AddressOf(late), inside.LocalIpv6Addresses());
            await A.Networks.DetachAsync($"late{i}", TestContext.Current.CancellationToken);
        }
    }

    [Fact]
    public async Task What_has_no_ipv6_any_more_leaves_nothing_of_it()
    {
        await ApplyAsync(Service(_one, _two));
        await A.Networks.DetachAsync("one", TestContext.Current.CancellationToken);
        await A.EnsureAsync(new NetworkPlan(16, A.Address, [s_back], [AsPeer(B, 17)]));
        await _tableA.ApplyAsync(EndpointChange.To([]), TestContext.Current.CancellationToken);
        // Forwarding stays on, so the table against foreign traffic must stay, too.
        Assert.Equal("table ip6 orchestrator_forwarding\n", A.Run("nft", "list", "tables", "ip6"));
        Assert.DoesNotContain("proto 79", A.Run("ip", "-6", "route", "show", "table", "all"), StringComparison.Ordinal);
        Assert.DoesNotContain("31000", A.Run("ip", "-6", "rule"), StringComparison.Ordinal);
    }

    private static IPAddress AddressOf(LabHost host) => IPAddress.Parse($"2001:db8::{host.Address.GetAddressBytes()[3]}");

    private static IPAddress AddressOf(Attachment container) => Ipv6.Of(s_dual.Ipv6!.Value, container.Addresses[s_dual.Id]);

    private static NetworkPeer AsPeer(LabHost host, int block) => host.AsPeer(block) with { OwnAddresses = [host.Address, AddressOf(host)] };

    private static ServiceEndpoint Service(params Attachment[] backends)
    {
        var network = new EndpointNetwork { NetworkId = s_dual.Id, VirtualIp = "10.160.0.5", Outward = true };
        network.Backends.AddRange(backends.Select(b => new Backend { ReplicaId = b.ContainerId, Address = $"{b.Addresses[s_dual.Id]}" }));
        return new ServiceEndpoint
        {
            ServiceId = "shop/web", Stack = "shop", Name = "web", Networks = { network },
            Ports = { new PortSpec { Target = 80, Published = 8080 }, new PortSpec { Target = 80, Published = 8080, Protocol = Protocol.Udp } },
        };
    }

    private async Task ApplyAsync(ServiceEndpoint service)
    {
        foreach (var table in new[] { _tableA, _tableB })
            await table.ApplyAsync(EndpointChange.To([service]), TestContext.Current.CancellationToken);
    }

    private static Socket Connect(string netns, IPAddress address, int port)
    {
        var socket = Namespaces.InNetwork(netns, () => new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp));
        socket.ReceiveTimeout = 3000;
        socket.Connect(address, port);
        return socket;
    }

    private static string[] Seen(Func<string> ask) => [.. Enumerable.Range(0, 20).Select(_ => ask()).Distinct().Order(StringComparer.Ordinal)];

    private static string[] Names(Func<string> ask) => [.. Seen(ask).Select(s => s.Split(' ')[0]).Distinct()];
}

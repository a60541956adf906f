using System.Net;
using System.Net.Sockets;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;
using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

/// <summary>Tests that programs on a machine keep their ports when a service publishes the same ones.</summary>
[AfterGate]
public sealed class MachinePortTests : BalancedPair
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        Open.AddRange([new NamedServer(One.NetnsPath, "one"), new NamedServer(Two.NetnsPath, "two")]);
    }

    [Fact]
    public async Task A_program_has_its_port_from_everywhere_until_it_ends()
    {
        using (new NamedServer(A.NetnsPath, "program", 8080))
        {
            await ApplyAsync(Service(One, Two));
            Assert.All(AskA(), answer => Assert.Equal("program", answer));
            Assert.All(Ask(B), answer => Assert.NotEqual("program", answer));
            Assert.False(await TableA.LookAsync());
        }
        Assert.True(await TableA.LookAsync());
        Assert.All(AskA(), answer => Assert.Contains(answer, new[] { "one", "two" }));
    }

    [Fact]
    public async Task A_program_that_begins_later_gets_its_port_also_from_clients_that_go_on_by_udp()
    {
        await ApplyAsync(Service(One));
        using var udp = Client.UdpSocket(Stranger.NetnsPath, A.Address, 8080);
        Assert.StartsWith("one", Client.Udp(udp), StringComparison.Ordinal);
        using (new NamedServer(A.NetnsPath, "program", 8080))
        {
            Assert.True(await TableA.LookAsync());
            Assert.StartsWith("program", Client.Udp(udp), StringComparison.Ordinal);
            Assert.All(AskA(), answer => Assert.Equal("program", answer));
            // The program must also keep its port when the service has no backends.
            await ApplyAsync(Service());
            Assert.All(AskA(), answer => Assert.Equal("program", answer));
            await ApplyAsync(Service(One));
        }
        Assert.True(await TableA.LookAsync());
        Assert.StartsWith("one", Client.Udp(udp), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_program_on_one_address_leaves_the_others()
    {
        using var program = Namespaces.InNetwork(A.NetnsPath, () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        program.Bind(new IPEndPoint(IPAddress.Loopback, 8080));
        program.Listen();
        await ApplyAsync(Service(One));
        Assert.StartsWith("one", Client.Tcp(Stranger.NetnsPath, A.Address, 8080), StringComparison.Ordinal);
        // The connection reaches the program's socket, which never answers.
        Assert.Equal("TimedOut", Client.Tcp(A.NetnsPath, IPAddress.Loopback, 8080));
    }

    /// <summary>The cluster's state may contain services that publish such ports, because validation has not always
    /// refused them.</summary>
    [Fact]
    public async Task Ports_of_the_cluster_are_never_redirected()
    {
        var change = EndpointChange.To([Service(One)]);
        await TableA.ApplyAsync(new EndpointChange { Whole = true, ClusterPorts = ClusterPorts.Of(["10.0.0.1:8080"]), Services = { ["shop/web"] = change.Services["shop/web"] } }, Cancellation);
        Assert.Equal("ConnectionRefused", Client.Tcp(Stranger.NetnsPath, A.Address, 8080));
        Assert.StartsWith("one", Client.Udp(Stranger.NetnsPath, A.Address, 8080), StringComparison.Ordinal);
        await TableA.ApplyAsync(new EndpointChange { ClusterPorts = ClusterPorts.Of(["10.0.0.1:4600"]) }, Cancellation);
        Assert.StartsWith("one", Client.Tcp(Stranger.NetnsPath, A.Address, 8080), StringComparison.Ordinal);
    }

    [Fact]
    public void Only_published_ports_need_a_rule()
    {
        Listener[] programs =
        [
            Tcp(IPAddress.Any, 22), Tcp(IPAddress.IPv6Any, 80), Tcp(IPAddress.Loopback, 5432),
            Tcp(IPAddress.IPv6Loopback, 5432), Tcp(IPAddress.Any, 111),
            new(PortProtocol.Udp, IPAddress.IPv6Any, 53, IsIpv6Only: true, 3),
            new(PortProtocol.Sctp, IPAddress.Any, 80, false, 7),
        ];
        var published = new HashSet<string> { "tcp . 22", "tcp . 80", "udp . 53", "tcp . 5432", "tcp . 8080" };
        var cluster = ClusterPorts.Of(["s1:4600"]);
        string[] always = ["machine_ports tcp . 4600", "machine_ports udp . 4788", "machine_ports udp . 4789"];
        Assert.Equal([.. always, "machine_address_ports 127.0.0.1 . tcp . 5432", "machine_ports tcp . 22", "machine_ports tcp . 80"], Names(ipv6: false), StringComparer.Ordinal);
        Assert.Equal([.. always, "machine_address_ports ::1 . tcp . 5432", "machine_ports tcp . 80", "machine_ports udp . 53"], Names(ipv6: true), StringComparer.Ordinal);

        static Listener Tcp(IPAddress address, int port) => new(PortProtocol.Tcp, address, port, false, 1);
        IEnumerable<string> Names(bool ipv6) => MachinePorts.Of(cluster, programs, published, ipv6).Elements.Keys.Select(e => $"{e.Set} {e.Key}")
            .OrderBy(n => !always.Contains(n)).ThenBy(n => n, StringComparer.Ordinal);
    }

    [Fact]
    public void Ports_that_programs_ask_from_are_no_matter_unless_they_are_published()
    {
        var published = new Lazy<IReadOnlySet<string>>(() => new HashSet<string> { "udp . 40000" });
        bool IsPassing(int port, bool udp = true, uint inode = 1) => MachinePorts.IsPassing(
            new Listener(udp ? PortProtocol.Udp : PortProtocol.Tcp, IPAddress.Any, port, false, inode), published);
        Assert.Equal([true, false, false, false, false], [IsPassing(40_001), IsPassing(40_000), IsPassing(53), IsPassing(40_001, udp: false), IsPassing(51_820, inode: 0)]);
    }

    private string[] AskA() => [.. Ask(A), Name(Client.Tcp(A.NetnsPath, IPAddress.Loopback, 8080)), Name(Client.Udp(A.NetnsPath, A.Address, 8080))];

    // Containers do not ask by UDP. The program listens on all addresses, so its answer would come from the gateway's
    // address.
    private string[] Ask(LabHost node) =>
    [
        .. new[] { Stranger.NetnsPath, One.NetnsPath, B.NetnsPath }.Select(from => Name(Client.Tcp(from, node.Address, 8080))),
        .. new[] { Stranger.NetnsPath, B.NetnsPath }.Select(from => Name(Client.Udp(from, node.Address, 8080))),
    ];

    private static string Name(string answer) => answer.Split(' ')[0];
}

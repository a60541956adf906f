using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Linux;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

/// <summary>Tests that published ports of IPv4 services also answer on the machine's IPv6 addresses.</summary>
[AfterGate]
public sealed class Ipv6PortsTests : BalancedPair
{
    private static readonly IPAddress s_address = IPAddress.Parse("fd00::1");

    private static readonly IReadOnlySet<int> s_none = new HashSet<int>();

    private Ipv6Ports _ports = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _ports = new Ipv6Ports(A.Thread, _ => true, NullLogger.Instance);
        A.Run("ip", "-6", "addr", "add", $"{s_address}/64", "dev", "eth0", "nodad");
        Stranger.Run("ip", "-6", "addr", "add", "fd00::9/64", "dev", "eth0", "nodad");
        Open.AddRange([new NamedServer(One.NetnsPath, "one"), new NamedServer(Two.NetnsPath, "two")]);
        await ApplyAsync(Service(One, Two));
    }

    public override async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await _ports.DisposeAsync();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task A_published_port_answers_on_ipv6_addresses_as_long_as_it_is_one()
    {
        Assert.Equal("ConnectionRefused", Ask());
        await SetAsync(8080);
        Assert.Equal(["one", "two"], Enumerable.Range(0, 10).Select(_ => Ask().Split(' ')[0]).Distinct().Order(StringComparer.Ordinal));
        await ApplyAsync(Service());
        Assert.Equal("ConnectionReset", Ask());
        await SetAsync();
        Assert.Equal("ConnectionRefused", Ask());
    }

    /// <summary>A published port does not prevent a program of the machine from listening on the same port
    /// later.</summary>
    [Fact]
    public async Task A_program_can_have_the_port_at_any_time_and_it_is_published_again_when_that_ends()
    {
        await SetAsync(8080);
        Assert.DoesNotContain("Connection", Ask(), StringComparison.Ordinal);
        using (new NamedServer(A.NetnsPath, "program", 8080))
        {
            await TableA.LookAsync();
            await SetAsync(8080);
            Assert.StartsWith("program", Ask(), StringComparison.Ordinal);
            Assert.StartsWith("program", Client.Tcp(A.NetnsPath, IPAddress.IPv6Loopback, 8080), StringComparison.Ordinal);
        }
        await TableA.LookAsync();
        await SetAsync(8080);
        Assert.Contains(Ask().Split(' ')[0], new[] { "one", "two" });
        Assert.Contains(Client.Tcp(A.NetnsPath, IPAddress.IPv6Loopback, 8080).Split(' ')[0], new[] { "one", "two" });
    }

    [Fact]
    public async Task A_program_on_IPv4_alone_is_not_reached_by_IPv6()
    {
        using var program = Listen(IPAddress.Any);
        await TableA.LookAsync();
        await SetAsync(8080);
        Assert.Equal("ConnectionRefused", Ask());
        program.Dispose();
        using var local = Listen(IPAddress.Loopback);
        await TableA.LookAsync();
        await SetAsync(8080);
        Assert.Contains(Ask().Split(' ')[0], new[] { "one", "two" });
    }

    [Fact]
    public async Task The_agents_own_port_answers_nobody_and_rules_that_were_taken_away_come_back()
    {
        await SetAsync(8080);
        Assert.Equal("ConnectionReset", Client.Tcp(Stranger.NetnsPath, s_address, _ports.RelayPort));
        A.Run("nft", "delete", "table", "ip6", "orchestrator_ipv6_ports");
        Assert.Equal("ConnectionRefused", Ask());
        await SetAsync(8080);
        Assert.DoesNotContain("Connection", Ask(), StringComparison.Ordinal);
        await _ports.DisposeAsync();
        Assert.DoesNotContain("orchestrator_ipv6_ports", A.Run("nft", "list", "tables"), StringComparison.Ordinal);
        _ports = new Ipv6Ports(A.Thread, _ => true, NullLogger.Instance);
    }

    /// <summary>The agent forwards IPv6 connections itself, so a guarded service would see this machine instead of the
    /// calling container.</summary>
    [Fact]
    public async Task Containers_do_not_get_past_a_guard_here()
    {
        await _ports.SetAsync(new HashSet<int> { 8080 }, new HashSet<int> { 8080 }, []);
        Assert.Equal("ConnectionReset", Ask());
    }

    private Task SetAsync(params int[] ports) => _ports.SetAsync(ports.ToHashSet(), s_none, TableA.Programs);

    private Socket Listen(IPAddress address)
    {
        var program = Namespaces.InNetwork(A.NetnsPath, () => new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp));
        program.Bind(new IPEndPoint(address, 8080));
        program.Listen();
        return program;
    }

    private string Ask() => Client.Tcp(Stranger.NetnsPath, s_address, 8080);
}

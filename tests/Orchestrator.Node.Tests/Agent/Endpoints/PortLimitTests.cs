using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Orchestrator.Tests.Engine.Networks;
using Xunit;
using ClusterPorts = Orchestrator.Model.Endpoints.ClusterPorts;

namespace Orchestrator.Tests.Agent.Endpoints;

/// <summary>Tests which clients reach a published port of a service without IPv6, and how it sees them.</summary>
[AfterGate]
public sealed class PortLimitTests : BalancedPair
{
    private const string Refused = "ConnectionRefused", Reset = "ConnectionReset";
    private static readonly IPAddress Ipv6OfA = IPAddress.Parse("fd00::1");
    private Ipv6Ports _relay = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _relay = new Ipv6Ports(A.Thread, _ => false, NullLogger.Instance);
        A.Run("ip", "-6", "addr", "add", $"{Ipv6OfA}/64", "dev", "eth0", "nodad");
        Stranger.Run("ip", "-6", "addr", "add", "fd00::9/64", "dev", "eth0", "nodad");
        Open.AddRange([new NamedServer(One.NetnsPath, "one"), new NamedServer(Two.NetnsPath, "two")]);
    }

    public override async ValueTask DisposeAsync()
    {
        await _relay.DisposeAsync();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Only_the_allowed_clients_and_the_machine_reach_a_port()
    {
        foreach (var allowed in new[] { $"{Stranger.Address}", $"{Stranger.Address}/29", $"{Stranger.Address}/1" })
        {
            await PublishAsync("", One, allowed);
            Assert.Equal(($"one {Stranger.Address}", Refused), (AskIpv4(), AskIpv6()));
            Assert.Equal($"one {Stranger.Address}", Client.Udp(Stranger.NetnsPath, A.Address, 8080));
        }
        await PublishAsync("", One, $"{B.Address}/30", "fd00::8/125");
        Assert.Equal(Refused, AskIpv4());
        Assert.Equal(Refused, Client.Udp(Stranger.NetnsPath, A.Address, 8080));
        Assert.StartsWith("one", AskIpv6(), StringComparison.Ordinal);
        await PublishAsync("", One, "fd00::8");
        Assert.Equal((Refused, Reset), (AskIpv4(), AskIpv6()));
        foreach (var own in new[] { A.Address, IPAddress.Loopback, Ipv6OfA, IPAddress.IPv6Loopback })
            Assert.StartsWith("one", Client.Tcp(A.NetnsPath, own, 8080), StringComparison.Ordinal);
        await PublishAsync("", One);
        Assert.Equal($"one {Stranger.Address}", AskIpv4());
    }

    [Fact]
    public async Task A_port_answers_only_in_its_written_family()
    {
        await PublishAsync("0.0.0.0", One);
        Assert.Equal(($"one {Stranger.Address}", Refused), (AskIpv4(), AskIpv6()));
        await PublishAsync("::", One);
        Assert.Equal((Refused, "one"), (AskIpv4(), AskIpv6().Split(' ')[0]));
    }

    [Fact]
    public async Task A_port_in_host_mode_has_limits_and_a_program_of_the_machine_has_none()
    {
        HostPort Port(string family) =>
            HostPort.Of(new PortSpec { Target = 80, Published = 8080, HostIp = family }, Address(One));
        await TableA.ApplyAsync(EndpointChange.To([], [Port("::"), Port("0.0.0.0")]), Cancellation);
        Assert.Equal($"one {Stranger.Address}", AskIpv4());
        await TableA.ApplyAsync(EndpointChange.To([], [Port("::")]), Cancellation);
        Assert.Equal(Refused, AskIpv4());
        using var program = new NamedServer(A.NetnsPath, "program", 8080);
        await TableA.LookAsync();
        Assert.StartsWith("program", AskIpv4(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_IPv6_client_has_one_public_address_on_all_nodes()
    {
        await PublishAsync("", One);
        var seen = AskIpv6().Split(' ')[1];
        Assert.StartsWith("192.88.99.", seen, StringComparison.Ordinal);
        await PublishAsync("", Two);
        Assert.Equal($"two {seen}", AskIpv6());
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private async Task PublishAsync(string address, Attachment backend, params string[] allowed)
    {
        var service = Service(backend);
        foreach (var port in service.Ports)
        {
            port.HostIp = address;
            port.Allow.Add(allowed);
        }
        await ApplyAsync(service);
        await new PublishedPorts(TableA, _relay, () => []).UpdateAsync(
            ClusterPorts.Of([]),
            [.. service.Ports.Select(port => new PublishedPort("web", port, false, PortGuards.ClientsOf(port)))]);
    }

    private string AskIpv4() => Client.Tcp(Stranger.NetnsPath, A.Address, 8080);

    private string AskIpv6() => Client.Tcp(Stranger.NetnsPath, Ipv6OfA, 8080);
}

using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

/// <summary>These tests run alone, because the server answers on the thread pool. Property tests can occupy all its
/// threads for longer than a client waits.</summary>
[CollectionDefinition(nameof(DnsServerTests), DisableParallelization = true)]
[Collection(nameof(DnsServerTests))]
[AfterGate]
public sealed class DnsServerTests : IAsyncLifetime
{
    private static readonly ClusterNetwork s_web = new("shop_default", 100, IPNetwork.Parse("10.160.0.0/16"), false);
    private readonly string _resolvConf = Path.GetTempFileName();
    private Lab _lab = null!;
    private LabHost _a = null!;
    private DnsServer _dns = null!;
    private Attachment _one = null!;

    public async ValueTask InitializeAsync()
    {
        Lab.RequireRoot();
        _lab = new Lab();
        (_a, _) = await _lab.AddPairAsync(s_web);
        _one = await _a.AttachAsync("one", s_web.Id);
        _dns = await StartAsync();
    }

    private async Task<DnsServer> StartAsync()
    {
        var dns = new DnsServer(_a.Networks, _a.Thread, NullLogger<DnsServer>.Instance, _resolvConf);
        dns.Serve(_one);
        await dns.UpdateAsync(new Dictionary<string, ServiceEndpoint?>
        {
            ["shop/web"] = new()
            {
                ServiceId = "shop/web", Stack = "shop", Name = "web",
                Networks = { new EndpointNetwork { NetworkId = s_web.Id, VirtualIp = "10.160.0.5" } },
            },
        });
        return dns;
    }

    public async ValueTask DisposeAsync()
    {
        File.Delete(_resolvConf);
        if (_dns is not null)
            await _dns.DisposeAsync();
        if (_lab is not null)
            await _lab.DisposeAsync();
    }

    [Fact]
    public void A_container_finds_services_by_UDP_and_TCP()
    {
        Assert.Equal("10.160.0.5", LastAddress(AskUdp("web")));
        Assert.Equal("10.160.0.5", LastAddress(AskTcp("web")));
    }

    [Fact]
    public void A_container_of_an_earlier_version_asks_the_gateway() =>
        Assert.Equal("10.160.0.5", LastAddress(AskUdp("web", _one.Gateway)));

    /// <summary>The firewall ufw drops incoming packets by default, but DNS queries of containers must still get
    /// answers.</summary>
    [Fact]
    public void A_firewall_of_the_machine_that_drops_what_comes_in_keeps_no_names_from_containers()
    {
        const string firewall = "chain input { type filter hook input priority 0; policy drop; iifname lo accept; }";
        _a.Run("nft", $"add table ip ufw {{ {firewall}; }}");
        Assert.Throws<SocketException>(() => AskUdp("web", _one.Gateway));
        Assert.Equal("10.160.0.5", LastAddress(AskUdp("web")));
        Assert.Equal("10.160.0.5", LastAddress(AskTcp("web")));
    }

    [Fact]
    public async Task Programs_on_port_53_of_the_machine_and_of_the_container_keep_no_names_from_it()
    {
        await _dns.DisposeAsync();
        using var ofMachine = new NamedServer(_a.NetnsPath, "machine", 53);
        using var ofContainer = new NamedServer(_one.NetnsPath, "container", 53);
        _dns = await StartAsync();
        Assert.Equal("10.160.0.5", LastAddress(AskUdp("web")));
        Assert.Equal("10.160.0.5", LastAddress(AskTcp("web")));
        Assert.StartsWith("container", Client.Udp(_one.NetnsPath, IPAddress.Loopback, 53), StringComparison.Ordinal);
    }

    /// <summary>An open DNS socket in the container's network namespace would keep the namespace and its interfaces
    /// alive.</summary>
    [Fact]
    public async Task The_namespace_of_a_container_ends_with_it()
    {
        await _dns.LeaveAsync(_one.ContainerId);
        await _a.Networks.DetachAsync(_one.ContainerId, TestContext.Current.CancellationToken);
        await Wait.UntilAsync(() => !_a.Run("ip", "-o", "link").Contains(" orcv", StringComparison.Ordinal));
    }

    [Fact]
    public void Garbage_is_left_unanswered_and_the_next_question_is_answered()
    {
        using var socket = Client.UdpSocket(_one.NetnsPath, _one.DnsServer!, 53);
        socket.Send([1, 2, 3]);
        socket.Send(new byte[600]);
        Assert.Equal("10.160.0.5", LastAddress(AskUdp("web")));
    }

    [Fact]
    public async Task Other_names_are_asked_of_the_machines_own_servers_and_never_of_itself()
    {
        var outside = _lab.AddHost(9);
        using var upstream = NameServer(outside);
        var servers = $"nameserver {_one.Gateway}\nnameserver {outside.Address}\n";
        await File.WriteAllTextAsync(_resolvConf, servers, TestContext.Current.CancellationToken);
        var answering = AnswerOnce(upstream);
        Assert.Equal("203.0.113.7", LastAddress(AskUdp("example.org")));
        await answering;
    }

    [Fact]
    public async Task A_container_with_servers_of_its_own_still_finds_services_and_asks_those_for_the_rest()
    {
        var outside = _lab.AddHost(9);
        using var upstream = NameServer(outside);
        _dns.SetServers(_one.Addresses[s_web.Id], [_one.Gateway!, outside.Address]);
        Assert.Equal("10.160.0.5", LastAddress(AskUdp("web")));
        var answering = AnswerOnce(upstream);
        Assert.Equal("203.0.113.7", LastAddress(AskUdp("example.org")));
        await answering;
        _dns.Forget(_one.Addresses[s_web.Id]);
        Assert.Equal((byte)DnsCode.NameError, AskUdp("example.org")[3] & 0xF);
    }

    [Theory]
    [InlineData(DnsCode.ServerFailure)]
    [InlineData(DnsCode.Refused)]
    public async Task The_next_server_is_asked_after_one_that_fails_or_refuses(DnsCode code)
    {
        var (first, second) = (_lab.AddHost(9), _lab.AddHost(10));
        using var failing = NameServer(first);
        using var knowing = NameServer(second);
        var servers = $"nameserver {first.Address}\nnameserver {second.Address}\n";
        await File.WriteAllTextAsync(_resolvConf, servers, TestContext.Current.CancellationToken);
        var answering = Task.WhenAll(AnswerOnce(failing, code), AnswerOnce(knowing));
        Assert.Equal("203.0.113.7", LastAddress(AskUdp("example.org")));
        await answering;
        answering = Task.WhenAll(AnswerOnce(failing, code), AnswerOnce(knowing, DnsCode.NotImplemented));
        Assert.Equal((byte)code, AskUdp("example.org")[3] & 0xF);
        await answering;
    }

    [Fact]
    public void Without_servers_to_ask_an_unknown_name_does_not_exist() => Assert.Equal((byte)DnsCode.NameError, AskUdp("example.org")[3] & 0xF);

    private static Socket NameServer(LabHost host)
    {
        var socket = Namespaces.InNetwork(
            host.NetnsPath, () => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
        socket.Bind(new IPEndPoint(host.Address, 53));
        return socket;
    }

    private static async Task AnswerOnce(Socket upstream, DnsCode code = DnsCode.NoError)
    {
        var buffer = new byte[512];
        var received = await upstream.ReceiveFromAsync(buffer, new IPEndPoint(IPAddress.Any, 0), TestContext.Current.CancellationToken);
        var query = DnsMessage.ParseQuery(buffer.AsSpan(0, received.ReceivedBytes))!;
        await upstream.SendToAsync(
            DnsMessage.Answer(query, code, code == DnsCode.NoError ? [IPAddress.Parse("203.0.113.7")] : [], 60, 512), received.RemoteEndPoint, TestContext.Current.CancellationToken);
    }

    private static string LastAddress(byte[] answer) => new IPAddress(answer.AsSpan(answer.Length - 4)).ToString();

    private byte[] AskUdp(string name, IPAddress? server = null)
    {
        using var socket = Client.UdpSocket(_one.NetnsPath, server ?? _one.DnsServer!, 53);
        socket.Send(DnsMessage.Query(7, name, DnsMessage.TypeA));
        var buffer = new byte[512];
        return buffer[..socket.Receive(buffer)];
    }

    private byte[] AskTcp(string name)
    {
        using var socket = Namespaces.InNetwork(_one.NetnsPath, () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        socket.ReceiveTimeout = 2000;
        socket.Connect(_one.DnsServer!, 53);
        var query = DnsMessage.Query(7, name, DnsMessage.TypeA);
        socket.Send([0, (byte)query.Length, .. query]);
        var buffer = new byte[512];
        return buffer[2..socket.Receive(buffer)];
    }
}

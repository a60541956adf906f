using System.Net;
using Google.Protobuf;
using Orchestrator.Agent.Egress;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Agent.Networking;
using Orchestrator.Linux.Netlink;
using Orchestrator.Model;
using Orchestrator.Tests.Agent.Endpoints;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Egress;

[Collection(nameof(DnsServerTests))]
[AfterGate]
public sealed class EgressNameTests : EgressLab
{
    private const string Name = "api.shop.test";

    [Theory]
    [InlineData(false, DnsMessage.TypeA)]
    [InlineData(true, DnsMessage.TypeAaaa)]
    public async Task An_answer_opens_its_addresses_for_the_replica_that_has_asked(bool tcp, ushort type)
    {
        var (onePort, allPorts) = (await StartAsync([Name], ["*.test:80"]), await StartAsync([Name]));
        var far = type == DnsMessage.TypeA ? Far.Address : Ipv6Of(Far);
        NameServer.Addresses = [far];
        await Wait.UntilAsync(() => Client.Tcp(A.NetnsPath, far, 80).StartsWith("far", StringComparison.Ordinal));
        Assert.Equal(Refused, Call(onePort, far));

        Assert.Equal(DnsCode.NoError, Resolve(onePort, Name, tcp, type));
        Assert.Equal(("far", Refused, Refused), (Call(onePort, far), Call(onePort, far, 81), Call(allPorts, far)));

        Resolve(allPorts, Name, tcp, type);
        Assert.Equal(("far", Refused), (Call(allPorts, far, 81), Call(allPorts, far, 53)));
    }

    [Fact]
    public async Task Only_plain_questions_for_allowed_names_leave_the_node()
    {
        var limited = await StartAsync([Name, "own.test", "0.0.0.0/0"], ["*.shop.test", "0.0.0.0/0"]);
        foreach (var name in new[] { "own.test", "www.shop.test", $"{Name}.other.test", "" })
            Assert.Equal(DnsCode.NameError, Resolve(limited, name, tcp: name.Length == 0));
        foreach (var server in new[] { Far.Address, limited.Gateway! })
            Assert.Equal((Refused, Refused), (Call(limited, server, 53), Client.Udp(limited.NetnsPath, server, 53)));
        var query = DnsMessage.Query(7, "API.shop.test", DnsMessage.TypeA);
        byte[] dotInLabel = [.. query[..12], 8, .. "api.shop"u8, .. query[21..]];
        Assert.Equal((int)DnsCode.NameError, Ask(limited, dotInLabel)[3] & 0xF);
        Assert.Empty(NameServer.Questions);

        var answer = Ask(limited, [.. query, .. "more data"u8]);

        Assert.Equal(DnsMessage.Query(0, Name, DnsMessage.TypeA)[2..], Assert.Single(NameServer.Questions)[2..]);
        Assert.Equal(OutsideNames.WithAlias(DnsMessage.ParseQuery(query)!, [Far.Address]), answer);
    }

    [Fact]
    public void A_stack_can_choose_only_name_servers_in_the_list_of_the_owner()
    {
        var replica = ReplicaOf("one", null, [Name, $"{Far.Address}"]);
        replica.Spec.Container = new ContainerSpec { Dns = { $"{Other.Address}", $"{Far.Address}" } };
        Assert.Equal([Far.Address], ReplicaAddresses.NameServers(replica));
    }

    [Fact]
    public async Task A_name_does_not_open_nodes_or_the_networks_of_the_cluster()
    {
        var limited = await StartAsync([Name]);
        NameServer.Addresses = [A.Address, Ipv6Of(A), B.Address, limited.Gateway!, IPAddress.Parse("10.161.17.1")];

        Assert.Equal(DnsCode.NoError, Resolve(limited, Name));

        Assert.All(NameServer.Addresses, address => Assert.Equal(Refused, Call(limited, address)));
        foreach (var text in new[] { "127.0.0.2", "169.254.7.7", "::1", "fe80::7", "::ffff:192.0.2.8", "fd00:1::7" })
            Assert.True(InnerAddresses.Contains(Plan, IPAddress.Parse(text)), text);
    }

    [Fact]
    public async Task A_closed_network_stays_closed()
    {
        await FollowAsync(Plan with { Networks = [s_dual with { Closed = true }, s_back] });
        var limited = await StartAsync([Name, $"{Far.Address}"]);

        Assert.Equal(DnsCode.NameError, Resolve(limited, Name));
        Assert.Equal(Dropped, Client.Udp(limited.NetnsPath, Far.Address, 80));
    }

    [Fact]
    public async Task Resolved_addresses_outlast_a_restart_of_the_agent_and_a_firewall()
    {
        var limited = await StartAsync([$"{Name}:80"]);
        NameServer.Addresses = [Far.Address, Ipv6Of(Far)];
        Resolve(limited, Name);
        await StopAgentAsync();
        await StartAgentAsync();

        foreach (var damage in new[] { "ruleset", "ruleset netdev", $"table inet {EgressRules.Table}" })
        {
            A.Run("nft", $"flush {damage}");
            await A.Networks.MendAsync(TestContext.Current.CancellationToken);
            await Guard.MendAsync();
            Assert.Equal(("far", Refused), (Call(limited, Far.Address), Call(limited, Other.Address)));
        }
    }

    [Fact]
    public async Task An_address_expires_unless_it_is_resolved_again_but_open_connections_stay()
    {
        var limited = await StartAsync([Name]);
        NameServer.Addresses = [Far.Address, Other.Address];
        Resolve(limited, Name);
        using var flow = Client.UdpSocket(limited.NetnsPath, Far.Address, 80);
        Assert.StartsWith("far", Client.Udp(flow), StringComparison.Ordinal);
        Assert.All(await ListHostsAsync(), host => Assert.InRange(host.TimeoutMs, 3_660_000, 4_000_000));

        // The mending gives the kernel the rest of the time by the test's clock.
        Time.Advance(TimeSpan.FromMilliseconds(ResolvedAddresses.LifetimeMs(60) - 500));
        A.Run("nft", "flush ruleset netdev");
        await Guard.MendAsync();
        NameServer.Addresses = [Other.Address];
        Resolve(limited, Name);

        await Wait.UntilAsync(() => Call(limited, Far.Address) == Refused);
        Assert.Equal("other", Call(limited, Other.Address));
        Assert.StartsWith("far", Client.Udp(flow), StringComparison.Ordinal);
    }

    [Fact]
    public async Task New_addresses_displace_the_oldest()
    {
        var limited = await StartAsync([Name]);
        Resolve(limited, Name);
        for (byte block = 0; block < 17; block++)
        {
            Time.Advance(TimeSpan.FromSeconds(1));
            NameServer.Addresses = [.. Enumerable.Range(0, 250).Select(i => new IPAddress([198, 18, block, (byte)i]))];
            Assert.Equal(DnsCode.NoError, Resolve(limited, Name, tcp: true));
        }

        // The kernel can list elements twice while it enlarges a set.
        await Wait.UntilAsync(async () => (await ListHostsAsync()).Count == ResolvedAddresses.Most);
        Assert.Equal(Refused, Call(limited, Far.Address));
    }

    [Fact]
    public async Task Refusals_are_counted_beyond_the_end_of_a_replica_and_reported_in_periods()
    {
        var limited = await StartAsync([]);
        Resolve(limited, "bad\nname.test");
        Call(limited, Far.Address);
        await Guard.MendAsync();
        var first = new EgressRefusals
        {
            ServiceId = "shop/web", Packets = 1, Questions = 1, Targets = { "bad?name.test", "192.0.2.8:80" },
        };
        Assert.Equal([first], Guard.Refusals.Report());

        for (var port = 100; port < 130; port++)
            Assert.Equal(Refused, Call(limited, Ipv6Of(Far), port));
        await Guard.ReleaseAsync(limited.ContainerId);

        Assert.Equal([first], Guard.Refusals.Report());
        Time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(5, Assert.Single(Guard.Refusals.Report()).Targets.Count);
        var metrics = (await Guard.Refusals.AddMetricsAsync(ByteString.Empty)).ToStringUtf8();
        Assert.Contains("refused_packets_total{service=\"shop/web\"} 31\n", metrics, StringComparison.Ordinal);
    }

    private Task<IReadOnlyList<NftablesElement>> ListHostsAsync() => A.Thread.RunAsync(() =>
    {
        using var socket = NftablesTransaction.OpenSocket();
        return new NftablesReader(socket, NftablesFamily.Inet)
            .ListElements(EgressRules.Table, $"{EgressRules.NameOf("replica", "r0")}_hosts_ip");
    });
}

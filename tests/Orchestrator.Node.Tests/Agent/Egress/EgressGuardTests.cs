using System.Net;
using Orchestrator.Agent.Egress;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;
using Orchestrator.Model.Egress;
using Orchestrator.Tests.Agent.Endpoints;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Egress;

[Collection(nameof(DnsServerTests))]
[AfterGate]
public sealed class EgressGuardTests : EgressLab
{
    [Fact]
    public async Task An_empty_list_allows_only_the_members_of_the_own_networks()
    {
        var (limited, free) = (await StartAsync([]), await StartAsync(null));
        var member = await B.AttachAsync("member", s_dual.Id, s_back.Id);
        Serve(member.NetnsPath, "member");
        IPAddress[] machines =
        [
            A.Address, B.Address, Far.Address, Ipv6Of(A), Ipv6Of(Far), limited.Gateway!, member.Gateway!,
            Ipv6Of(limited.Gateway!), Ipv6Of(member.Gateway!), IPAddress.Parse("10.161.17.1"),
        ];
        await Wait.UntilAsync(() => Call(free, Ipv6Of(Far)) == "far");

        Assert.All(machines, address => Assert.Matches("^(a|b|far)$", Call(free, address)));
        Assert.All(machines, address => Assert.Equal(Refused, Call(limited, address)));
        Assert.All(machines, address => Assert.Equal(Refused, Client.Udp(limited.NetnsPath, address, 80)));
        foreach (var address in member.Addresses.Values.Append(Ipv6Of(member.Addresses[s_dual.Id])))
            Assert.Equal("member", Call(limited, address));
    }

    [Fact]
    public async Task A_destination_must_be_in_both_lists()
    {
        var limited = await StartAsync(
            ["0.0.0.0/0:80", "::/0"], [$"{Far.Address}", $"{A.Address}", $"[{Ipv6Of(Far)}]:81"]);

        Assert.Equal(("far", "a"), (Call(limited, Far.Address), Call(limited, A.Address)));
        Assert.Equal((Refused, Refused), (Call(limited, Far.Address, 81), Call(limited, Other.Address)));
        await Wait.UntilAsync(() => Call(limited, Ipv6Of(Far), 81) == "far");
        Assert.Equal(Refused, Call(limited, Ipv6Of(Far)));
    }

    [Fact]
    public async Task A_replica_answers_callers_and_uses_virtual_IPs_but_no_published_port()
    {
        var limited = await StartAsync([]);
        Serve(limited.NetnsPath, "web");
        var address = limited.Addresses[s_dual.Id];
        var network = new EndpointNetwork { NetworkId = s_dual.Id, VirtualIp = "10.160.1.1", Outward = true };
        network.Backends.Add(new Backend { ReplicaId = limited.ContainerId, Address = $"{address}" });
        var service = new ServiceEndpoint { ServiceId = "shop/web", Networks = { network } };
        service.Ports.Add(new PortSpec { Target = 80, Published = 8080 });
        foreach (var node in new[] { A, B })
        {
            using var table = new EndpointTable(node.Networks, node.Thread);
            await table.ApplyAsync(EndpointChange.To([service]), TestContext.Current.CancellationToken);

            Assert.Equal($"web {Far.Address}", Client.Tcp(Far.NetnsPath, node.Address, 8080));
            Assert.StartsWith("web", Client.Udp(node.NetnsPath, address, 80), StringComparison.Ordinal);
            Assert.Equal(Refused, Client.Tcp(node.NetnsPath, address, 82));
            Assert.Equal(Refused, Call(limited, node.Address, 8080));
        }
        Assert.Equal("web", Call(limited, IPAddress.Parse(network.VirtualIp)));
    }

    [Fact]
    public async Task A_node_that_joins_later_is_no_member()
    {
        var (limited, free) = (await StartAsync([]), await StartAsync(null));
        await Other.EnsureAsync(new NetworkPlan(18, Other.Address, [s_dual], [A.AsPeer(16)]));
        await FollowAsync(Plan with { Peers = [B.AsPeer(17), Other.AsPeer(18)] });

        var gateway = IPAddress.Parse("10.160.18.1");
        Assert.Equal(("other", Refused), (Call(free, gateway), Call(limited, gateway)));
    }

    [Fact]
    public async Task A_link_local_address_does_not_lead_to_the_machine()
    {
        var (limited, free) = (await StartAsync([]), await StartAsync(null));
        int Ping(Attachment from)
        {
            A.Run("ip", "address", "add", "fe80::1/64", "dev", Addressing.Veth(from.ContainerId, s_dual.Id), "nodad");
            Shell.Run(from.NetnsPath, "ip", "address", "add", "fe80::2/64", "dev", "eth0", "nodad");
            return Shell.Try(from.NetnsPath, "ping", "-c1", "-W2", "fe80::1%eth0").Code;
        }

        Assert.Equal((0, 1), (Ping(free), Ping(limited)));
    }

    [Fact]
    public async Task A_replica_does_not_inherit_the_connections_of_its_address()
    {
        var container = await A.AttachAsync("one", s_dual.Id);
        using var flow = Client.UdpSocket(container.NetnsPath, Far.Address, 80);
        Assert.StartsWith("far", Client.Udp(flow), StringComparison.Ordinal);

        await Guard.LimitAsync(ReplicaOf("one", []), container);

        Assert.Equal(Refused, Client.Udp(flow));
    }

    [Fact]
    public async Task Without_its_rules_a_replica_reaches_nothing_even_while_the_agent_is_down()
    {
        var (limited, free) = (await StartAsync([$"{Far.Address}"]), await StartAsync(null));
        await StopAgentAsync();
        Assert.Equal(("far", Refused), (Call(limited, Far.Address), Call(limited, A.Address)));

        A.Run("nft", "flush ruleset");
        Assert.Equal("a", Call(free, A.Address));
        Assert.Equal(Dropped, Client.Udp(limited.NetnsPath, A.Address, 80));
        Assert.Equal(Dropped, Client.Udp(limited.NetnsPath, Ipv6Of(limited.Gateway!), 80));

        await StartAgentAsync();
        Assert.Equal(("far", Refused), (Call(limited, Far.Address), Call(limited, A.Address)));
    }

    [Fact]
    public async Task The_rules_end_with_their_replica_and_leave_its_sidecars_cut_off()
    {
        await StartAsync(null);
        string Rules() => A.Run("nft", "--handle", $"list table inet {EgressRules.Table}");
        var empty = Rules();
        var first = await StartAsync([$"{Far.Address}"]);
        var before = Rules();
        var second = await StartAsync([$"{Far.Address}"]);

        await Guard.ReleaseAsync(second.ContainerId);
        await Guard.MendAsync();
        Assert.Equal(before, Rules());
        Assert.Equal(("far", Dropped), (Call(first, Far.Address), Client.Udp(second.NetnsPath, Far.Address, 80)));

        await Guard.ReleaseAsync(first.ContainerId);
        Assert.Equal(empty, Rules());
        await A.Thread.RunAsync(EgressTable.RemoveAll);
        Assert.DoesNotContain("egress", A.Run("nft", "list tables"), StringComparison.Ordinal);
    }

    // No packet goes to a real metadata address. The test reads those rules, and then puts a host in their place.
    [Fact]
    public async Task Only_an_entry_of_a_list_opens_the_metadata_service()
    {
        var rules = A.Run("nft", $"list chain inet {EgressRules.Table} {EgressRules.BaseChain}");
        Assert.Matches(@"169\.254\.169\.254.* reject with tcp reset", rules);
        Assert.Matches("fd00:ec2::254.* reject with tcp reset", rules);
        Assert.All(MetadataServices.All, address => Assert.True(PrivateNetworks.Contain(address)));
        Metadata = [.. new[] { Far.Address, Ipv6Of(Far) }.Select(each => AddressBlock.Of(each.GetAddressBytes()))];
        await StopAgentAsync();
        await StartAgentAsync();

        var (plain, listed) = (await StartAsync(null), await StartAsync([$"{Far.Address}:80"]));
        await Wait.UntilAsync(() => Call(plain, Ipv6Of(Other)) == "other");

        Assert.Equal((Refused, Refused), (Call(plain, Far.Address), Call(plain, Ipv6Of(Far))));
        Assert.Equal(("far", Refused), (Call(listed, Far.Address), Call(listed, Far.Address, 81)));
        Assert.StartsWith("far", Client.Udp(plain.NetnsPath, Far.Address, 80), StringComparison.Ordinal);
        Assert.StartsWith("far", Client.Tcp(A.NetnsPath, Far.Address, 80), StringComparison.Ordinal);
        A.Run("nft", $"delete table inet {EgressRules.Table}");
        await Guard.MendAsync();
        Assert.Equal(Refused, Call(plain, Far.Address));
    }

    [Fact]
    public async Task A_replica_is_refused_if_its_list_cannot_be_enforced()
    {
        var (replica, container) = (ReplicaOf("one", []), await A.AttachAsync("one", s_dual.Id));
        A.Run("ip", "link", "delete", Addressing.Veth("one", s_dual.Id));
        var failure = await Assert.ThrowsAsync<IOException>(() => Guard.LimitAsync(replica, container));
        Assert.StartsWith("this node cannot enforce x-orc-egress", failure.Message, StringComparison.Ordinal);
    }
}

using System.Net;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

/// <summary>Two nodes of a large cluster. Only the second one runs containers in the network, so only that one has
/// addresses there.</summary>
[AfterGate]
public sealed class ManyNodesTests() : HostPair()
{
    private const int First = 300, Second = 8191;

    private static readonly ClusterNetwork s_plain = s_web with
    {
        OnDemand = true,
        Ranges = [new NodeRange(Second, IPNetwork.Parse("10.160.77.0/24"))],
        Ipv6 = IPNetwork.Parse("fd00:1:2:64::/64"),
    };

    private static readonly IPAddress s_virtualIp = IPAddress.Parse("10.160.0.5");

    private readonly List<IDisposable> _open = [];
    private LabHost _stranger = null!;
    private Attachment _container = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _stranger = AddHost(9);
        foreach (var host in new[] { A, B, _stranger })
            host.Run("ip", "addr", "add", $"{Ipv6Of(host)}/64", "dev", "eth0", "nodad");
        await A.EnsureAsync(new NetworkPlan(First, A.Address, [s_plain], [B.AsPeer(Second)]));
        await B.EnsureAsync(new NetworkPlan(Second, B.Address, [s_plain], [A.AsPeer(First)]));
        _container = await B.AttachAsync("one", s_plain.Id);
        _open.Add(new NamedServer(_container.NetnsPath, "one"));
        foreach (var host in new[] { A, B })
        {
            var table = new EndpointTable(host.Networks, host.Thread);
            _open.Add(table);
            await table.ApplyAsync(EndpointChange.To([Service()]), TestContext.Current.CancellationToken);
        }
    }

    public override ValueTask DisposeAsync()
    {
        _open.ForEach(o => o.Dispose());
        return base.DisposeAsync();
    }

    [Fact]
    public void A_node_without_addresses_answers_published_ports_and_reaches_virtual_ips()
    {
        Assert.Equal("10.160.77.2", $"{_container.Addresses[s_plain.Id]}");
        foreach (var node in new[] { A, B })
        {
            Assert.Equal($"one {_stranger.Address}", Client.Tcp(_stranger.NetnsPath, node.Address, 8080));
            Assert.StartsWith("one", Client.Tcp(node.NetnsPath, s_virtualIp, 80), StringComparison.Ordinal);
            Assert.StartsWith("one", Client.Tcp(_stranger.NetnsPath, Ipv6Of(node), 8080), StringComparison.Ordinal);
            Assert.StartsWith(
                "one", Client.Tcp(node.NetnsPath, IPAddress.Parse("fd00:1:2:64::aa0:5"), 80), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_container_waits_until_the_node_has_addresses()
    {
        await Assert.ThrowsAsync<NetworkFullException>(() => A.AttachAsync("two", s_plain.Id));
        var network = s_plain with
        {
            Ranges = [.. s_plain.Ranges!, new NodeRange(First, IPNetwork.Parse("10.160.16.0/24"))],
        };
        await A.EnsureAsync(new NetworkPlan(First, A.Address, [network], [B.AsPeer(Second)]));
        await B.EnsureAsync(new NetworkPlan(Second, B.Address, [network], [A.AsPeer(First)]));
        var two = await A.AttachAsync("two", network.Id);
        Assert.Equal("one 10.160.16.2", Client.Tcp(two.NetnsPath, _container.Addresses[network.Id], 80));
        Assert.Equal($"one {_stranger.Address}", Client.Tcp(_stranger.NetnsPath, A.Address, 8080));
    }

    private static IPAddress Ipv6Of(LabHost host) => IPAddress.Parse($"2001:db8::{host.Address.GetAddressBytes()[3]}");

    private ServiceEndpoint Service() => new()
    {
        ServiceId = "shop/web",
        Stack = "shop",
        Name = "web",
        Networks =
        {
            new EndpointNetwork
            {
                NetworkId = s_plain.Id,
                VirtualIp = $"{s_virtualIp}",
                Outward = true,
                Backends = { new Backend { ReplicaId = "one", Address = $"{_container.Addresses[s_plain.Id]}" } },
            },
        },
        Ports = { new PortSpec { Target = 80, Published = 8080 } },
    };
}

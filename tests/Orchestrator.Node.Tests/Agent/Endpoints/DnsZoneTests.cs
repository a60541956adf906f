using System.Net;
using System.Text;
using CsCheck;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

public sealed class DnsZoneTests
{
    private static readonly string[] s_networks = ["shop_default", "shop_back"];

    // Few distinct names make the generated services share names, disappear and return.
    private static readonly Gen<(string Id, ServiceEndpoint? Endpoint)> s_step = Gen.Select(Gen.Int[0, 3], Gen.Int[0, 4].Array[0, 3], Gen.Int[0, 15], (id, slots, kind) =>
        kind == 0 ? ($"shop/s{id}", null) : ($"shop/s{id}", (ServiceEndpoint?)Service($"s{id}", [.. slots.Distinct()], kind)));

    [Fact]
    public void Row3_After_any_changes_each_name_has_the_addresses_of_a_fresh_start() =>
        s_step.Array[1, 12].Seeded().Sample(steps =>
        {
            var (changed, last) = (new DnsZone([]), new Dictionary<string, ServiceEndpoint>());
            foreach (var (id, endpoint) in steps)
            {
                changed.Put(id, endpoint);
                last.Remove(id);
                if (endpoint is not null)
                    last[id] = endpoint;
            }
            return Said(changed) == Said(new DnsZone(last.Values));
        });

    [Fact]
    public void Each_replica_has_a_name_as_long_as_it_serves()
    {
        var zone = new DnsZone([Service("web", [1, 2], 2)]);
        Assert.Equal([IPAddress.Parse("10.160.16.2")], zone.Find("web.2", s_networks, out var lasting));
        Assert.False(lasting);
        Assert.NotNull(zone.Find("web.2.shop", s_networks, out _));
        zone.Put("shop/web", Service("web", [1], 2));
        Assert.Null(zone.Find("web.2", s_networks, out _));
        Assert.Equal([IPAddress.Parse("10.160.16.1")], zone.Find("tasks.web", s_networks, out _));
    }

    [Fact]
    public void With_endpoint_mode_dnsrr_the_name_gives_the_replicas()
    {
        var service = Service("web", [1, 2], 2);
        service.DnsRoundRobin = true;
        Assert.Equal(["10.160.16.1", "10.160.16.2"], new DnsZone([service]).Find("web", s_networks, out var lasting)!.Select(a => $"{a}"));
        Assert.False(lasting);
    }

    [Theory]
    [InlineData("_http._tcp.web", "web.1.shop:80 web.2.shop:80")]
    [InlineData("_80._tcp.web.shop", "web.1.shop:80 web.2.shop:80")]
    [InlineData("_metrics._tcp.web", "web.1.shop:9100 web.2.shop:9100")]
    [InlineData("_http._udp.web", null)]
    [InlineData("_http._tcp.other", null)]
    [InlineData("_http.web", null)]
    public void A_port_has_a_name_that_leads_to_every_replica(string name, string? places) =>
        Assert.Equal(places, new DnsZone([Service("web", [1, 2], 2)]).FindPlaces(name, s_networks) is { } found ? string.Join(' ', found.Select(p => $"{p.Host}:{p.Port}")) : null);

    [Fact]
    public void A_place_is_told_as_a_SRV_record_with_the_address_beside_it()
    {
        var zone = new DnsZone([Service("web", [1], 2)]);
        var reply = Assert.IsType<DnsDecision.Reply>(DnsResolver.Decide(zone, new DnsAsker(s_networks, true), DnsMessage.Query(7, "_http._tcp.web", DnsMessage.TypeSrv))).Message;
        var host = Encoding.ASCII.GetString([3]) + "web" + Encoding.ASCII.GetString([1]) + "1" + Encoding.ASCII.GetString([4]) + "shop\0";
        byte[] records =
        [
            0xC0, 12, 0, 33, 0, 1, 0, 0, 0, 0, 0, (byte)(6 + host.Length), 0, 0, 0, 0, 0, 80, .. Encoding.ASCII.GetBytes(host),
            .. Encoding.ASCII.GetBytes(host), 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 10, 160, 16, 1,
        ];
        Assert.Equal(records, reply[^records.Length..]);
        Assert.Equal([0, 1, 0, 1, 0, 0, 0, 1], reply[4..12]);
    }

    [Theory]
    [InlineData("db.1", "shop", false)]
    [InlineData("db.1.infra", "shop", true)]
    [InlineData("db.1", "blog", true)]
    public void The_name_of_an_absent_replica_does_not_lead_to_another_stack(string name, string client, bool isFound)
    {
        var foreign = new ServiceEndpoint(Service("db", [1], 1)) { ServiceId = "infra/db", Stack = "infra" };
        var zone = new DnsZone([Service("db", [], 2), foreign]);

        Assert.Equal(isFound, zone.Find(name, s_networks, out _, client) is not null);
    }

    private static ServiceEndpoint Service(string name, int[] slots, int kind)
    {
        var network = new EndpointNetwork { NetworkId = s_networks[kind % 2], VirtualIp = $"10.160.0.{name[^1] % 4}" };
        network.Backends.AddRange(slots.Select(s => new Backend { ReplicaId = $"{name}.{s}", Slot = s, Address = $"10.160.16.{s}" }));
        if ((kind & 4) != 0)
            network.Aliases.Add("shared");
        return new ServiceEndpoint
        {
            ServiceId = $"shop/{name}", Stack = "shop", Name = name, Networks = { network }, DnsRoundRobin = (kind & 8) != 0,
            Ports = { new PortSpec { Target = 80, Published = 8080, Name = "http" } }, InnerPorts = { new PortSpec { Target = 9100, Name = "metrics" } },
        };
    }

    private static string Said(DnsZone zone)
    {
        var names = Enumerable.Range(0, 4).SelectMany(i => new[] { $"s{i}", $"s{i}.shop", $"tasks.s{i}", $"s{i}.1", $"s{i}.2.shop" }).Append("shared").Append("tasks.shared");
        return string.Join('\n', names.SelectMany(n => s_networks.Select(net =>
            $"{n} {net} {(zone.Find(n, [net], out var lasting) is { } found ? string.Join(' ', found.Select(a => $"{a}").Order(StringComparer.Ordinal)) : "-")} {lasting}")));
    }
}

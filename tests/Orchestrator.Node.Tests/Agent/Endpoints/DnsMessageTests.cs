using System.Net;
using CsCheck;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

public sealed class DnsMessageTests
{
    private static readonly DnsAsker s_asker = new(["shop_default"], true);

    private static readonly DnsZone s_zone = new([new ServiceEndpoint
    {
        ServiceId = "shop/web", Stack = "shop", Name = "web",
        Networks =
        {
            new EndpointNetwork
            {
                NetworkId = "shop_default", VirtualIp = "10.160.0.5", Aliases = { "www" },
                Backends = { new Backend { Address = "10.160.16.2" }, new Backend { Address = "10.160.17.2" } },
            },
            new EndpointNetwork { NetworkId = "shop_back", VirtualIp = "10.161.0.5" },
        },
    }]);

    private static readonly DnsZone s_stable = new([new ServiceEndpoint
    {
        ServiceId = "shop/db", Stack = "shop", Name = "db",
        Networks = { new EndpointNetwork { NetworkId = "shop_default", VirtualIp = "10.160.0.6", Slots = { new Backend { Address = "10.160.16.9", Slot = 2 } } } },
    }]);

    [Theory]
    [InlineData("db-2", true)]
    [InlineData("DB.2", true)]
    [InlineData("db-2.shop", true)]
    [InlineData("db.2.shop", true)]
    [InlineData("db-1", false)]
    public void Row25_A_slot_of_a_stable_service_has_names_of_its_own(string name, bool known)
    {
        var found = s_stable.Find(name.ToLowerInvariant(), s_asker.Networks, out var lasting);
        Assert.Equal(known ? [IPAddress.Parse("10.160.16.9")] : null, found);
        Assert.Equal("db-2.shop", s_stable.Find(IPAddress.Parse("10.160.16.9"), s_asker.Networks));
        Assert.Equal(!known, lasting);
    }

    private static readonly Gen<string> s_name =
        Gen.Char["abcdefghijklmnopqrstuvwxyz0123456789-_"].Array[1, 20].Select(c => new string(c)).Array[1, 6].Select(l => string.Join('.', l));

    [Fact]
    public void A_query_is_read_as_it_was_written() =>
        Gen.Select(Gen.UShort, s_name, Gen.UShort).Seeded().Sample((id, name, type) =>
        {
            var query = DnsMessage.ParseQuery(DnsMessage.Query(id, name, type));
            return query is not null && query.Id == id && query.Name == name && query.Type == type && query.RecursionDesired && !query.HasEdns;
        });

    [Fact]
    public void Garbage_never_throws() =>
        Gen.Byte.Array[0, 600].Seeded().Sample(bytes => { DnsResolver.Decide(s_zone, s_asker, bytes); });

    [Fact]
    public void A_damaged_query_never_throws() =>
        Gen.Select(s_name, Gen.Int[0, 200], Gen.Byte, Gen.Int[0, 200]).Seeded().Sample((name, at, value, cut) =>
        {
            var bytes = DnsMessage.Query(1, name, 1);
            bytes[at % bytes.Length] = value;
            DnsResolver.Decide(s_zone, s_asker, bytes.AsSpan(0, cut % (bytes.Length + 1)));
        });

    [Fact]
    public void An_answer_is_never_longer_than_the_asker_takes() =>
        Gen.Select(s_name, Gen.Int[0, 300]).Seeded().Sample((name, count) =>
        {
            var query = DnsMessage.ParseQuery(DnsMessage.Query(1, name, 1))!;
            var addresses = Enumerable.Range(0, count).Select(i => new IPAddress(new byte[] { 10, 160, 16, (byte)i })).ToArray();
            var answer = DnsMessage.Answer(query, DnsCode.NoError, addresses, 2, query.PayloadSize);
            var truncated = (answer[2] & 2) != 0;
            return answer.Length <= 512 && truncated == (Addresses(answer).Length < count);
        });

    [Theory]
    [InlineData("web", "10.160.0.5")]
    [InlineData("WEB", "10.160.0.5")]
    [InlineData("web.shop", "10.160.0.5")]
    [InlineData("www", "10.160.0.5")]
    [InlineData("tasks.web", "10.160.16.2 10.160.17.2")]
    [InlineData("tasks.web.shop", "10.160.16.2 10.160.17.2")]
    public void A_service_is_known_by_its_names(string name, string addresses) =>
        Assert.Equal(addresses, string.Join(' ', Addresses(Reply(name, 1)).Order(StringComparer.Ordinal)));

    [Fact]
    public void A_container_learns_the_names_of_all_its_networks_and_of_no_other()
    {
        var both = new DnsAsker(["shop_back", "shop_default"], true);
        var reply = Assert.IsType<DnsDecision.Reply>(DnsResolver.Decide(s_zone, both, DnsMessage.Query(1, "web", 1)));
        Assert.Equal(["10.160.0.5", "10.161.0.5"], Addresses(reply.Message).Order(StringComparer.Ordinal));
        Assert.IsType<DnsDecision.Forward>(DnsResolver.Decide(s_zone, new DnsAsker(["other"], true), DnsMessage.Query(1, "web", 1)));
        var refusal = Assert.IsType<DnsDecision.Reply>(DnsResolver.Decide(s_zone, new DnsAsker(["other"], false), DnsMessage.Query(1, "web", 1)));
        Assert.Equal(DnsCode.NameError, Code(refusal.Message));
    }

    /// <summary>If two stacks have a service of the same name on a shared network, containers must find that of their
    /// own stack.</summary>
    [Fact]
    public void Where_stacks_share_a_network_and_a_name_who_asks_means_its_own()
    {
        var zone = new DnsZone([Web("shop", "10.160.0.5"), Web("blog", "10.160.0.6")]);
        Assert.Equal(["10.160.0.5"], zone.Find("web", ["proxy"], out _, "shop")!.Select(a => a.ToString()));
        Assert.Equal(["10.160.0.6"], zone.Find("web", ["proxy"], out _, "blog")!.Select(a => a.ToString()));
        Assert.Equal(["10.160.0.6"], zone.Find("web.blog", ["proxy"], out _, "shop")!.Select(a => a.ToString()));
        Assert.Empty(zone.Find("web", ["proxy"], out _, "other")!);

        static ServiceEndpoint Web(string stack, string address) =>
            new() { ServiceId = $"{stack}/web", Stack = stack, Name = "web", Networks = { new EndpointNetwork { NetworkId = "proxy", VirtualIp = address } } };
    }

    [Fact]
    public void A_known_name_has_no_IPv6_address_but_exists()
    {
        var answer = Reply("web", DnsMessage.TypeAaaa);
        Assert.Equal((DnsCode.NoError, 0), (Code(answer), Addresses(answer).Length));
    }

    [Fact]
    public void Addresses_have_names()
    {
        var answer = Reply("2.16.160.10.in-addr.arpa", DnsMessage.TypePtr);
        Assert.Equal("\u0003web\u0004shop\0", System.Text.Encoding.ASCII.GetString(answer[^10..]));
    }

    private static byte[] Reply(string name, ushort type) =>
        Assert.IsType<DnsDecision.Reply>(DnsResolver.Decide(s_zone, s_asker, DnsMessage.Query(7, name, type))).Message;

    private static DnsCode Code(byte[] answer) => (DnsCode)(answer[3] & 0xF);

    // Each record of the answer has 16 bytes and ends with an IPv4 address. The records are at the end of the message.
    private static string[] Addresses(byte[] answer)
    {
        var count = (answer[6] << 8) | answer[7];
        return [.. Enumerable.Range(1, count).Select(i => new IPAddress(answer.AsSpan(answer.Length - (16 * (count - i)) - 4, 4)).ToString())];
    }

    [Fact]
    public void In_a_network_with_ipv6_names_have_such_an_address_and_the_address_its_name()
    {
        var asker = s_asker with { Ipv6 = new Ipv6Map([new ClusterNetwork("shop_default", 100, IPNetwork.Parse("10.160.0.0/16"), false) { Ipv6 = IPNetwork.Parse("fd00:1:2:3::/64") }]) };
        var answer = Assert.IsType<DnsDecision.Reply>(DnsResolver.Decide(s_zone, asker, DnsMessage.Query(1, "web", DnsMessage.TypeAaaa))).Message;
        var address = new IPAddress(answer.AsSpan(^16..));
        Assert.StartsWith("fd00:1:2:3::aa0:", address.ToString(), StringComparison.Ordinal);
        var digits = string.Join('.', Convert.ToHexStringLower(address.GetAddressBytes()).Reverse());
        Assert.IsType<DnsDecision.Reply>(DnsResolver.Decide(s_zone, asker, DnsMessage.Query(1, $"{digits}.ip6.arpa", DnsMessage.TypePtr)));
        Assert.IsType<DnsDecision.Forward>(DnsResolver.Decide(s_zone, s_asker, DnsMessage.Query(1, $"{digits}.ip6.arpa", DnsMessage.TypePtr)));
    }
}

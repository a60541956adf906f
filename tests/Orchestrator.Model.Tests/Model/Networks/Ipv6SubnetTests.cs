using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Xunit;

namespace Orchestrator.Tests.Model.Networks;

/// <summary>Tests the IPv6 prefixes of networks, and which network gets which prefix.</summary>
public sealed class Ipv6SubnetTests
{
    private readonly FakeCluster _cluster = new();

    [Fact]
    public void What_is_written_is_read_again_as_the_framework_reads_it() =>
        Gen.Select(Gen.ULong, Gen.UInt, Gen.Int[64, 96]).Seeded().Sample((upper, lower, length) =>
        {
            // One in eight prefixes has global addresses, the others have unique local ones.
            upper = upper % 8 == 0 ? (upper >> 3) | (1UL << 61) : (upper >> 7) | (0xFCUL << 56);
            var start = new UInt128(upper, (ulong)lower << 32) >> (128 - length) << (128 - length);
            var subnet = new Ipv6Subnet(start, length);
            Assert.True(Ipv6Subnet.TryParse(subnet.ToString(), out var again));
            Assert.Equal(subnet, again);
            var known = System.Net.IPNetwork.Parse(subnet.ToString());
            Assert.Equal(start, System.Buffers.Binary.BinaryPrimitives.ReadUInt128BigEndian(known.BaseAddress.GetAddressBytes()));
            Assert.True(Ipv6Subnet.TryParse(known.ToString(), out again) && again == subnet);
        });

    [Fact]
    public void What_would_leave_containers_without_an_address_is_refused()
    {
        _cluster.Do(Specs.Put(Stack("shop", ipv6: false)));
        Assert.Equal(
            "network shop_default: it has no IPv6, and can get none, as containers on it keep the addresses that they have; give the network another name",
            _cluster.Propose(Specs.Put(Stack("shop", ipv6: true))).Refusal?.Message);
        _cluster.Do(Specs.Put(Stack("blog", ipv6: true, "fd00:1::/64")));
        Assert.Equal(
            "network wiki_default: IPv6 subnet fd00:1::/80 overlaps fd00:1::/64 of network blog_default; choose another one, or none",
            _cluster.Propose(Specs.Put(Stack("wiki", ipv6: true, "fd00:1::/80"))).Refusal?.Message);
    }

    [Fact]
    public void Replicas_wait_for_a_node_that_has_it()
    {
        _cluster.AddNode("old");
        _cluster.Do(Specs.Put(Stack("shop", ipv6: true)));
        _cluster.Reconcile();
        Assert.Equal(["no node fits: 1 node lacks IPv6 in its kernel, which network shop_default has"],
            _cluster.State.ReplicasOf("shop/web").All.Select(r => r.Message).Distinct());
    }

    private static StackSpec Stack(string name, bool ipv6, string subnet = "")
    {
        var stack = Specs.Stack(name, Specs.Service("web"));
        (stack.Networks[0].Ipv6, stack.Networks[0].Ipv6Subnet) = (ipv6, subnet);
        return stack;
    }
}

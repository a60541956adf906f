using System.Net;
using CsCheck;
using Orchestrator.Engine.Networks;
using Orchestrator.Model.Specs;
using Xunit;

namespace Orchestrator.Tests.Engine.Networks;

/// <summary>Nodes and servers must compute the same IPv6 address for a container.</summary>
public sealed class Ipv6Tests
{
    [Fact]
    public void An_address_is_the_prefix_and_the_ipv4_one() =>
        Gen.Select(Gen.ULong, Gen.UInt, Gen.UInt).Seeded().Sample((upper, middle, ipv4) =>
        {
            var subnet = new Ipv6Subnet(new UInt128(upper, (ulong)middle << 32), 96);
            var address = new IPAddress(BitConverter.GetBytes(ipv4));
            var expected = Ipv6.Of(IPNetwork.Parse(subnet.ToString()), address);
            Assert.Equal(expected, IPAddress.Parse(subnet.AddressOf(address.ToString())));
        });
}

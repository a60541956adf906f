using CsCheck;
using Orchestrator.Model.Specs;
using Xunit;

namespace Orchestrator.Tests.Model.Networks;

public sealed class SubnetTests
{
    private static readonly Gen<Subnet> s_subnet =
        Gen.Select(Gen.Int[Subnet.Widest, Subnet.Narrowest], Gen.UInt).Select((length, start) => new Subnet(start & ~((1u << (32 - length)) - 1), length));

    [Fact]
    public void What_is_written_is_read_again() =>
        s_subnet.Seeded().Sample(s => Subnet.TryParse(s.ToString(), out var again) && again == s);

    [Fact]
    public void No_other_spelling_is_read() =>
        Gen.Select(s_subnet, Gen.Int[0, 99], Gen.Char["01./+ \0"]).Seeded().Sample((subnet, at, added) =>
        {
            var text = subnet.ToString().Insert(at % (subnet.ToString().Length + 1), $"{added}");
            return !Subnet.TryParse(text, out var read) || read.ToString() == text;
        }, iter: 5000);

    /// <summary>Each address belongs either to the virtual IPs or to exactly one share of a node.</summary>
    [Fact]
    public void Virtual_ips_and_shares_make_up_the_whole() => s_subnet.Seeded().Sample(s =>
    {
        var virtualSize = Size(s.VirtualRange());
        Assert.Equal((int)s.Size, virtualSize + (s.ShareCount * s.ShareSize));
        Assert.Equal(virtualSize, s.FirstShare * s.ShareSize);
        Assert.All(s.VirtualIps().TakeLast(2), ip => Assert.True(s.Contains(ip) && s.ShareOf(ip) < s.FirstShare));
        Assert.Equal(s.VirtualIpCount, s.VirtualIps().Count());
        Assert.Equal(s.ShareSize, Size(s.ShareRange(s.FirstShare)));
        Assert.Equal(s.FirstShare + s.ShareCount - 1, s.ShareOf(s.ShareRange(s.FirstShare + s.ShareCount - 1).Split('/')[0]));
    });

    [Fact]
    public void Subnets_overlap_when_one_begins_in_the_other() =>
        Gen.Select(s_subnet, s_subnet).Seeded().Sample((a, b) =>
        a.Overlaps(b) == (Math.Max(a.Start, b.Start) < Math.Min(a.Start + (ulong)a.Size, b.Start + (ulong)b.Size)));

    [Theory]
    [InlineData("10.7.0.0/16", "10.7.0.2", "10.7.15.254", 240, 256)]
    [InlineData("172.28.0.0/20", "172.28.0.2", "172.28.0.254", 240, 16)]
    [InlineData("172.28.0.0/24", "172.28.0.2", "172.28.0.62", 24, 8)]
    [InlineData("172.28.0.64/26", "172.28.0.66", "172.28.0.78", 6, 8)]
    public void Where_is_what(string text, string first, string last, int shares, int size)
    {
        Assert.True(Subnet.TryParse(text, out var subnet));
        Assert.Equal((first, last, shares, size), (subnet.VirtualIps().First(), subnet.VirtualIps().Last(), subnet.ShareCount, subnet.ShareSize));
    }

    private static int Size(string range) => 1 << (32 - int.Parse(range.Split('/')[1], System.Globalization.CultureInfo.InvariantCulture));
}

using System.Net;
using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Egress;
using Xunit;

namespace Orchestrator.Tests.Model.Egress;

public sealed class EgressEntryTests
{
    [Theory]
    [InlineData("Example.COM.", "example.com 0")]
    [InlineData("*.example.com:443", "*.example.com 443")]
    [InlineData("192.0.2.7:5432", "192.0.2.7/32 5432")]
    [InlineData("0.0.0.0/0:443", "0.0.0.0/0 443")]
    [InlineData("2001:db8::443", "2001:db8:0:0:0:0:0:443/128 0")]
    [InlineData("[2001:db8::/32]:443", "2001:db8:0:0:0:0:0:0/32 443")]
    [InlineData("::/0", "0:0:0:0:0:0:0:0/0 0")]
    public void An_entry_has_a_name_or_a_network_and_a_port(string text, string expected)
    {
        var entry = EgressEntry.Parse(text)!;
        Assert.Equal(expected, $"{entry.Name}{entry.Network} {entry.Port}");
    }

    [Theory]
    [InlineData("", "must be a name")]
    [InlineData("**", "must be a name")]
    [InlineData("api.*.com", "must be a name")]
    [InlineData("example.com/path", "must be a name")]
    [InlineData("192.0.2.256", "must be a name")]
    [InlineData("010.0.0.1", "must be a name")]
    [InlineData("10.0.0.1-9", "must be a name")]
    [InlineData("10.0.0.0/33", "must be a name")]
    [InlineData("1::2::3", "must be a name")]
    [InlineData("https://example.com", "not be a URL")]
    [InlineData("example.com:0", "from 1 to 65535")]
    [InlineData("example.com:65536", "from 1 to 65535")]
    [InlineData("192.0.2.1:53", "not be 53")]
    [InlineData("192.0.2.1/24", "write 192.0.2.0/24")]
    public void A_bad_entry_gets_the_rule_that_it_breaks(string text, string rule) =>
        Assert.Contains(rule, EgressEntry.Error(text), StringComparison.Ordinal);

    [Theory]
    [InlineData("*.example.com", "a.b.EXAMPLE.com:443", true)]
    [InlineData("*.example.com", "*.a.example.com", true)]
    [InlineData("*.example.com", "example.com", false)]
    [InlineData("*.example.com", "badexample.com", false)]
    [InlineData("example.com", "*.example.com", false)]
    [InlineData("example.com:443", "example.com", false)]
    [InlineData("10.0.0.0/8", "10.1.0.0/16:80", true)]
    [InlineData("10.0.0.0/16", "10.0.0.0/8", false)]
    [InlineData("*", "*:443", true)]
    [InlineData("*:443", "*", false)]
    [InlineData("*", "example.com", false)]
    [InlineData("0.0.0.0/0", "*", false)]
    [InlineData("::/0", "10.0.0.1", false)]
    [InlineData("0.0.0.0/0", "example.com", false)]
    public void A_list_covers_only_entries_that_allow_no_more(string listed, string entry, bool covers) =>
        Assert.Equal(covers, EgressLists.Covers(new EgressList { Allowed = { listed } }, entry));

    [Fact]
    public void Addresses_are_read_as_the_base_library_writes_them() =>
        Gen.OneOf(4, 16).SelectMany(size => Gen.OneOf<byte>(0, 0, 0, 1, 200).Array[size]).Seeded()
            .Sample(bytes =>
            {
                var text = new IPAddress(bytes).ToString();
                var isMixed = text.Contains(':') && text.Contains('.');
                Assert.Equal(isMixed ? null : AddressBlock.Of(bytes), AddressBlock.Parse(text));
            }, iter: 2000);

    [Fact]
    public void Any_text_is_an_entry_that_covers_itself_or_has_an_error() =>
        Gen.OneOf("a", "*", ".", ":", "::", "/", "[", "]", "0", "8", "10.0.0.0", "99999999999", "\0", "é")
            .Array[0, 8].Select(parts => string.Concat(parts)).Seeded().Sample(text =>
            {
                var list = new EgressList { Allowed = { text } };
                Assert.Equal(EgressEntry.Error(text) is null, EgressLists.Covers(list, text));
            }, iter: 20_000);
}

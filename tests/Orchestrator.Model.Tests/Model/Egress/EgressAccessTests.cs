using Orchestrator.Model;
using Orchestrator.Model.Egress;
using Xunit;

namespace Orchestrator.Tests.Model.Egress;

public sealed class EgressAccessTests
{
    [Theory]
    [InlineData(true, "203.0.113.1 172.15.255.255 172.32.0.0 100.128.0.0 223.255.255.255 2001:db8::1")]
    [InlineData(false, "10.1.2.3 172.31.255.255 192.168.0.1 100.100.0.1 127.0.0.1 0.0.0.0 169.254.1.1 255.255.255.255")]
    [InlineData(false, "::1 :: ::ffff:a00:1 64:ff9b::a00:1 2002:a00:1::1 2001::1 fd00::1 fe80::1 ff02::1")]
    public void The_internet_has_only_public_addresses(bool isOpen, string addresses) => Assert.All(
        addresses.Split(' '), text => Assert.Equal(isOpen, AccessOf("*").Allows(Block(text), 80, isInner: false)));

    [Theory, InlineData("*", false), InlineData("* 203.0.113.0/24", true)]
    public void Only_a_listed_network_opens_a_node(string list, bool isOpen) =>
        Assert.Equal(isOpen, AccessOf(list).Allows(Block("203.0.113.1"), 80, isInner: true));

    [Theory]
    [InlineData("*:443", "203.0.113.1", "443")]
    [InlineData("*", "10.0.0.1", "")]
    [InlineData("* db.test:5432", "10.0.0.1", "5432")]
    [InlineData("*|db.test:80", "203.0.113.1", "80")]
    [InlineData("*|db.test", "10.0.0.1", "")]
    [InlineData("* 10.0.0.0/8|db.test:80", "10.0.0.1", "80")]
    [InlineData("*|other.test", "203.0.113.1", "")]
    public void A_name_opens_a_private_address_only_if_each_list_says_so(string lists, string address, string ports) =>
        Assert.Equal(ports, string.Join(' ', AccessOf(lists).PortsOf("db.test", Block(address))));

    [Theory]
    [InlineData("*", "203.0.113.1", true), InlineData("*", "10.0.0.1", false)]
    [InlineData("* db.test", "203.0.113.1", false), InlineData("*:443", "203.0.113.1", false)]
    public void A_public_name_server_must_not_answer_for_listed_names(string list, string server, bool isAllowed) =>
        Assert.Equal(isAllowed, EgressLists.AllowsNameServer(ListOf(list), server));

    private static AddressBlock Block(string text) => AddressBlock.Parse(text)!.Value;

    private static EgressList ListOf(string text) => new EgressList { Allowed = { text.Split(' ') } };

    private static EgressAccess AccessOf(string lists) =>
        new EgressAccess([.. lists.Split('|').Select(ListOf).Select(EgressLists.Entries)]);
}

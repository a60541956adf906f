using Orchestrator.Cli.Contexts;
using Orchestrator.Cli.Operating;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class ContextAddressTests
{
    [Theory]
    [InlineData("127.0.0.1:4600 via root@example.org", "root@example.org")]
    [InlineData("127.0.0.1:4600 via ssh://ops@[fd00::1]:2222", "ssh://ops@[fd00::1]:2222")]
    [InlineData("10.0.0.1:4600", null)]
    [InlineData("127.0.0.1:4600 via -oProxyCommand=id", null)]
    [InlineData("127.0.0.1:4600 via ssh://-oProxyCommand", null)]
    [InlineData("127.0.0.1:4600 via `id`@host", null)]
    [InlineData("127.0.0.1:4600 via host id", null)]
    [InlineData("/run/docker.sock via host", null)]
    public void Only_plain_names_of_a_context_reach_ssh(string address, string? destination) =>
        Assert.Equal(destination, SshAddress.Parse(address)?.Destination);

    [Theory]
    [InlineData("public a", "a", "public", "public a")]
    [InlineData("public1 public2 a", "a b", "public2", "public2 public1 a b")]
    [InlineData("gone a", "a b", "a b", "a b")]
    [InlineData("name gone a", "a b", "name a", "name a b")]
    public void A_refresh_keeps_the_addresses_that_the_user_needs(
        string old, string advertised, string answering, string expected) => Assert.Equal(
        expected.Split(' '), ContextAddresses.Merge(old.Split(' '), advertised.Split(' '), answering.Split(' ')));

    [Theory]
    [InlineData("10.0.0.1:4600", "https://10.0.0.1:4603/")]
    [InlineData("127.0.0.1:4600 via root@alias", "https://10.0.0.1:4603/")]
    [InlineData("127.0.0.1:4600", "https://10.0.0.1:4603/")]
    [InlineData("203.0.113.5:4600", "https://203.0.113.5:4603/")]
    [InlineData("203.0.113.5:4600", "https://orc.example.org:4603/", "orc.example.org")]
    [InlineData("203.0.113.6:4600", "https://203.0.113.6:4603/", "203.0.113.5", "203.0.113.6")]
    public void The_link_to_the_dashboard_has_an_address_that_the_user_reaches(
        string used, string expected, params string[] hosts)
    {
        var status = new WebStatus { Listener = new WebListener { Port = 4603, Hosts = { hosts } } };
        status.Servers.Add([new() { Url = "https://10.0.0.1:4603/" }]);

        Assert.Equal(expected, DashboardCommand.FindAddress(status, used));
    }
}

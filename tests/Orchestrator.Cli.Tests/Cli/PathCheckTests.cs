using Orchestrator.Cli.Setup;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class PathCheckTests
{
    [Theory]
    [InlineData("new", "vxlan", "UDP 4789 does not arrive from any other node", true)]
    [InlineData("old", "images", "this node cannot copy images from new at 10.0.0.2:4602: no answer", true)]
    [InlineData("old", "ports", "this machine cannot connect to the server at 10.0.0.2:4601: no answer", true)]
    [InlineData("old", "vxlan", "UDP 4789 does not arrive from newer, so containers there fail", false)]
    [InlineData("new", "firewall", "ip filter FORWARD has a rule that drops the packets of containers", true)]
    [InlineData("old", "firewall", "a rule drops the packets of containers: ct state new drop", false)]
    [InlineData("new", "clock", "the clock is wrong", false)]
    public void Only_the_paths_of_the_new_machine_count(string machine, string subject, string problem, bool counts)
    {
        var finding = new Finding { Machine = machine, Subject = subject, Problem = problem };

        Assert.Equal(counts, PathCheck.Concerns(finding, "new", "10.0.0.2:4600"));
    }

    [Theory]
    [InlineData("ufw", "ufw allow from 10.0.0.1 to any port 4602,4600,4601 proto tcp")]
    [InlineData("firewalld", "firewall-cmd --reload")]
    [InlineData("", "ip saddr { 10.0.0.1, 10.0.0.3 } udp dport { 4790, 4788 } accept")]
    public void Ports_are_opened_only_to_the_other_machines(string firewall, string command)
    {
        var node = new Node { Description = new NodeDescription { DataPort = 4790 } };

        var commands = FirewallCommands.For(firewall, node, isServer: true, ["10.0.0.1", "10.0.0.3"]).ToList();

        Assert.Contains(command, commands);
        Assert.All(commands, each => Assert.Matches(@"10\.0\.0\.[13]|--reload", each));
    }

    [Theory]
    [InlineData("ufw", "ufw allow 4788/udp")]
    [InlineData("firewalld", "firewall-cmd --permanent --add-port=4788/udp")]
    [InlineData("", "udp dport 4788 accept")]
    public void With_WireGuard_a_worker_opens_one_port(string firewall, string command)
    {
        var node = new Node { Description = new NodeDescription() };

        var commands = FirewallCommands.ForTunnel(firewall, node, isServer: false, ["203.0.113.1"]).ToList();

        Assert.Equal([command], commands.Where(each => each.Any(char.IsAsciiDigit)));
    }

    [Theory]
    [InlineData("ufw", false, "route allow in on orc+", "route allow out on orc+", "80,443/tcp", "from 10.0.0.1")]
    [InlineData("ufw", true, "route allow in on orc+", "80,443/tcp", "allow in on orc-wg")]
    [InlineData("firewalld", false, "--add-interface=orc+", "=80/tcp", "=443/tcp", "--reload\nIf old")]
    public void The_advice_covers_containers_routes_and_the_other_machines(
        string firewall, bool isInTunnel, params string[] parts)
    {
        var advice = new FirewallAdvice("new", new Node { Description = new NodeDescription() }, IsServer: false)
        {
            Addresses = ["10.0.0.2", "", "fe80::1%;reboot"], IsInTunnel = isInTunnel, OtherNodes = [],
            OtherServers = [new ServerMember { Hostname = "old", ApiAddress = "10.0.0.1:4600" }],
        };

        var text = string.Join('\n', advice.Lines(firewall));

        Assert.All(parts, part => Assert.Contains(part, text));
        Assert.Contains("ufw allow from 10.0.0.2 to any port 4600 proto", text.Split("If old runs ufw")[1]);
        Assert.DoesNotContain("reboot", text);
    }
}

using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Xunit;

namespace Orchestrator.Tests.Model.Doctor;

public sealed class FirewallReadingTests
{
    // The rules that Docker creates by iptables-nft, as nft lists them.
    private const string Docker = """
        table ip filter {
        	chain FORWARD {
        		type filter hook forward priority filter; policy drop;
        		counter packets 0 bytes 0 jump DOCKER-USER
        		oifname "docker0" ct state related,established counter packets 0 bytes 0 accept
        		oifname "docker0" counter packets 0 bytes 0 jump DOCKER
        		iifname "docker0" oifname != "docker0" counter packets 0 bytes 0 accept
        	}

        	chain DOCKER-USER {
        		counter packets 0 bytes 0 return
        	}

        	chain DOCKER {
        		iifname != "docker0" oifname "docker0" ip daddr 172.17.0.2 tcp dport 80 counter packets 0 bytes 0 accept
        	}
        }
        """;

    private const string Firewalld = """
        table inet firewalld {
        	set known { 
        		type ifname
        		elements = { "eth1",
        			     "eth2" }
        	}
        	chain filter_FORWARD {
        		type filter hook forward priority filter + 10; policy accept;
        		ct state { established, related } accept
        		ct status dnat accept
        		iifname "lo" accept
        		ct state invalid drop
        		jump filter_FORWARD_ZONES
        		reject with icmpx admin-prohibited
        	}
        	chain filter_FORWARD_ZONES {
        		iifname "eth1" goto filter_FWD_trusted
        		goto filter_FWD_public
        	}
        	chain filter_FWD_public {
        		jump filter_FWD_public_log
        		reject with icmpx admin-prohibited
        	}
        	chain filter_FWD_public_log {
        		log prefix "public: " level info
        	}
        	chain filter_FWD_trusted {
        		accept
        	}
        }
        """;

    [Theory]
    [InlineData(Docker, "ip filter FORWARD: policy drop")]
    [InlineData(Firewalld, "inet firewalld filter_FORWARD: reject with icmpx admin-prohibited")]
    [InlineData("table inet filter {\n chain fwd {\n type filter hook forward priority 0; policy accept;\n tcp dport 25 drop\n counter log prefix \"x y\" drop\n }\n}", "inet filter fwd: counter log prefix \"x y\" drop")]
    [InlineData("table ip6 filter {\n chain f {\n type filter hook forward priority 0; policy drop;\n }\n}", "")]
    [InlineData("table ip filter {\n chain f {\n type filter hook input priority 0; policy drop;\n }\n}", "")]
    [InlineData("table ip filter {\n chain f {\n type filter hook forward priority 0; policy drop;\n jump f\n accept\n }\n}", "")]
    [InlineData("table ip orchestrator {\n chain f {\n type filter hook forward priority 0; policy drop;\n }\n}", "")]
    [InlineData("", "")]
    public void What_loses_containers_packets_is_found_and_nothing_else(string ruleset, string expected) =>
        Assert.Equal(expected, string.Join("\n", FirewallReading.Drops(ruleset).Select(d => $"{d.Table} {d.Chain}: {d.Rule}")));

    [Fact]
    public void A_firewall_that_lets_our_devices_through_is_none()
    {
        var open = Docker.Replace("counter packets 0 bytes 0 return", "oifname \"orc*\" accept\n\t\tiifname \"orc*\" counter packets 7 bytes 9 accept", StringComparison.Ordinal);
        Assert.Empty(FirewallReading.Drops(open));
        var half = Docker.Replace("counter packets 0 bytes 0 return", "iifname \"orc*\" accept", StringComparison.Ordinal);
        Assert.True(Assert.Single(FirewallReading.Drops(half)).DockerUser);
    }

    [Fact]
    public void Firewalld_is_open_once_our_devices_are_in_its_trusted_zone() => Assert.Empty(
        FirewallReading.Drops(Firewalld.Replace("\"eth1\" goto", "\"orc*\" goto", StringComparison.Ordinal)));

    [Fact]
    public void A_machine_with_ufw_gets_the_commands_of_ufw()
    {
        var ruleset = Docker.Replace("DOCKER-USER", "ufw-before-forward", StringComparison.Ordinal);

        var findings = MachineChecks.Of("a", new MachineFacts { Drops = { FirewallReading.Drops(ruleset) } });

        Assert.StartsWith("ufw route", findings.Single(f => f.Subject == "firewall").Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-P FORWARD DROP\n-A FORWARD -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT", "policy drop")]
    [InlineData("-P FORWARD ACCEPT\n-N DENY\n-A FORWARD ! -i lo -j DENY\n-A DENY -j REJECT --reject-with icmp-port-unreachable", "reject")]
    [InlineData("-P FORWARD DROP\n-A FORWARD -i orc+ -m comment --comment \"ours, in\" -j ACCEPT\n-A FORWARD -o orc+ -j ACCEPT", "")]
    [InlineData("-P INPUT DROP\n-P FORWARD ACCEPT\n-A FORWARD -s 10.0.0.0/8 -j DROP", "")]
    public void The_rules_of_iptables_legacy_are_read_too(string saved, string rule)
    {
        var drops = LegacyRules.Drops(saved);
        Assert.Equal(rule, string.Join("\n", drops.Select(d => d.Rule)));
        Assert.All(drops, d => Assert.True(d.Legacy));
    }
}

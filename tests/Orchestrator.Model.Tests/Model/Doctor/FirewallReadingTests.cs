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
        Assert.Equal(expected, string.Join("\n", Drops(ruleset).Select(d => $"{d.Table} {d.Chain}: {d.Rule}")));

    [Fact]
    public void A_firewall_that_lets_our_devices_through_is_none()
    {
        var open = Docker.Replace("counter packets 0 bytes 0 return", "oifname \"orc*\" accept\n\t\tiifname \"orc*\" counter packets 7 bytes 9 accept", StringComparison.Ordinal);
        Assert.Empty(Drops(open));
        var half = Docker.Replace("counter packets 0 bytes 0 return", "iifname \"orc*\" accept", StringComparison.Ordinal);
        Assert.True(Assert.Single(Drops(half)).DockerUser);
    }

    [Fact]
    public void Firewalld_is_open_once_our_devices_are_in_its_trusted_zone() => Assert.Empty(
        Drops(Firewalld.Replace("\"eth1\" goto", "\"orc*\" goto", StringComparison.Ordinal)));

    [Fact]
    public void A_machine_with_ufw_gets_the_commands_of_ufw()
    {
        var ruleset = Docker.Replace("DOCKER-USER", "ufw-before-forward", StringComparison.Ordinal);

        var findings = MachineChecks.Of("a", new MachineFacts { Drops = { Drops(ruleset) } });

        Assert.StartsWith("ufw route", findings.Single(f => f.Subject == "firewall").Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-P FORWARD DROP\n-A FORWARD -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT", "policy drop")]
    [InlineData("-P FORWARD ACCEPT\n-N DENY\n-A FORWARD ! -i lo -j DENY\n-A DENY -j REJECT --reject-with icmp-port-unreachable", "reject")]
    [InlineData("-P FORWARD DROP\n-A FORWARD -i orc+ -m comment --comment \"ours, in\" -j ACCEPT\n-A FORWARD -o orc+ -j ACCEPT", "")]
    [InlineData("-P INPUT DROP\n-P FORWARD ACCEPT\n-A FORWARD -s 10.0.0.0/8 -j DROP", "")]
    public void The_rules_of_iptables_legacy_are_read_too(string saved, string rule)
    {
        var drops = LegacyRules.Drops(saved, FirewallPacket.OfContainers(["ens3"], subnets: []), isLegacy: true);
        Assert.Equal(rule, string.Join("\n", drops.Select(d => d.Rule)));
        Assert.All(drops, d => Assert.True(d.Legacy));
    }

    [Theory]
    [InlineData("iifname \"orc*\" accept; oifname \"orc*\" accept", "open")]
    [InlineData("iifname vmap { \"lo\" : drop, \"orc*\" : accept }; ct status dnat accept", "open")]
    [InlineData("iifname \"orc*\" oifname { \"ens3\", \"orc*\" } accept; ct status dnat accept", "open")]
    [InlineData("ct state != invalid accept", "open")]
    [InlineData("ip saddr 10.0.0.0/8 accept; ip daddr 10.0.0.0/8 accept", "uncertain")]
    [InlineData("iifname @inner accept", "uncertain")]
    [InlineData("iifname vmap @zones", "uncertain")]
    [InlineData("iifname . oifname { \"a\" . \"b\" } accept", "uncertain")]
    [InlineData("meta mark 0x1 jump open", "uncertain")]
    [InlineData("xt match \"set\" counter packets 1 bytes 2 accept", "uncertain")]
    [InlineData("ip saddr 192.168.5.0/24 accept", "closed")]
    [InlineData("meta mark 0x1 iifname \"wg0\" accept", "closed")]
    [InlineData("ct state vmap { established : accept, invalid : drop }; icmp type echo-request accept", "closed")]
    [InlineData("ip saddr 10.0.0.0/8 drop; accept", "closed")]
    [InlineData("meta mark 0x1 return", "closed")]
    [InlineData("iifname \"orc-wg\" accept", "closed")]
    [InlineData("iifname \"orc*\" oifname \"ens3\" accept; ct status dnat accept", "closed")]
    public void Only_a_certain_drop_raises_an_alert(string rules, string state)
    {
        var drops = Drops(Table("forward", rules));

        Assert.Equal(state != "open", drops.Count > 0);
        Assert.Equal(state == "closed", FirewallChecks.Troubles(drops).Count > 0);
        var findings = MachineChecks.Of("a", new MachineFacts { Drops = { drops } });
        Assert.Equal(state == "closed", findings.Any(FirewallChecks.CutsOffContainers));
    }

    [Theory]
    [InlineData("tcp dport { 80, 443 } accept", null)]
    [InlineData("ip saddr 192.0.2.0/24 tcp dport 1-1000 accept", null)]
    [InlineData("tcp dport 443 accept; udp dport 80 accept", "80")]
    [InlineData("iifname \"lo\" accept; ip saddr @cluster tcp dport 4602 accept", "80 and 443")]
    public void Ports_of_routes_are_named_if_no_client_reaches_them(string rules, string? ports)
    {
        var closed = FirewallReading.Drops(
            Table("input", rules), [FirewallPacket.ToPort(["ens3"], 80), FirewallPacket.ToPort(["ens3"], 443)]);

        var findings = MachineChecks.Of("a", new MachineFacts { ClosedRoutes = { closed } });

        Assert.Equal(ports, findings.SingleOrDefault(f => f.Part == "routes")?.Problem.Split("port ")[1].Split(',')[0]);
        Assert.DoesNotContain(findings, FirewallChecks.CutsOffContainers);
    }

    [Theory]
    [InlineData("-p tcp -m multiport --dports 22,70:90 -j ACCEPT", false)]
    [InlineData("-p tcp -m tcp ! --dport 22 -j ACCEPT", false)]
    [InlineData("-s 10.0.0.2/32 -p tcp -m tcp --dport 4602 -j ACCEPT", true)]
    [InlineData("-p icmp -m icmp --icmp-type 8 -j ACCEPT", true)]
    public void Ports_are_read_from_rules_of_iptables(string rule, bool isClosed) => Assert.Equal(
        isClosed,
        LegacyRules.Drops($"-P INPUT DROP\n-A INPUT {rule}", [FirewallPacket.ToPort(["ens3"], 80)], isLegacy: false)
            .Any(drop => !drop.Uncertain));

    private static IReadOnlyList<FirewallPacket> Packets => FirewallPacket.OfContainers(["ens3"], ["10.160.0.0/16"]);

    private static IReadOnlyList<FirewallDrop> Drops(string ruleset) => FirewallReading.Drops(ruleset, Packets);

    private static string Table(string hook, string rules) => $$"""
        table inet own {
          chain first {
            type filter hook {{hook}} priority filter; policy drop;
            {{rules.Replace(';', '\n')}}
          }
          chain open {
            accept
          }
        }
        """;
}

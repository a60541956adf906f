using System.Net;
using Orchestrator.Engine.Nfs;
using Orchestrator.Linux;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Engine.Nfs;

/// <summary>Needs no NFS in the kernel. The real server runs in <c>tests/cgroup-v2/shared.sh</c>.</summary>
public sealed class NfsExportTests
{
    private const int Port = 20_007;

    [Fact]
    public void A_directory_is_the_root_and_its_name_cannot_add_a_field()
    {
        Assert.Equal(
            [
                ("auth.unix.ip", "nfsd 0.0.0.0 99 nodes\n"),
                ("nfsd.export", "nodes \\x2f612062 99 8192 65534 65534 0\n"),
                ("nfsd.fh", "nodes 1 \\x00000000 99 \\x2f612062\n"),
            ],
            NfsExport.Describe("/a b", 99));
    }

    [Theory, InlineData(false, 3, "247.192.3"), InlineData(true, 259, "247.225.3")]
    public void Only_the_clients_of_a_node_are_known(bool isEncrypted, int node, string range)
    {
        var lines = NfsExport.Describe(new NfsPeer(node, isEncrypted), 99).Select(entry => entry.Line);

        Assert.Equal(Enumerable.Range(2, 126).Select(host => $"nfsd {range}.{host} 99 nodes\n"), lines);
        Assert.Equal(IPAddress.Parse($"{range}.128"), NfsNetworks.ServerOf(isEncrypted, node, 1));
    }

    [Fact]
    public void The_firewall_has_only_the_present_clients()
    {
        var rules = Apply(NfsExport.Admit([new NfsPeer(1, false)]), NfsExport.Admit([new NfsPeer(2, true)]));

        Assert.Contains("elements = { 247.224.2.2-247.224.2.127 }", rules, StringComparison.Ordinal);
        Assert.DoesNotContain("247.192.", rules, StringComparison.Ordinal);
        Assert.Equal(2, rules.Split("policy drop").Length - 1);
    }

    [Theory, InlineData(null, "{ 20007 }"), InlineData(600_000L, "{ 20007 timeout 10m expires")]
    public void The_kernel_knows_when_the_port_closes(long? forMs, string element)
    {
        var rules = Apply(NfsExport.Open(Port, 1000), NfsExport.Open(Port, forMs));

        Assert.Contains(element, rules, StringComparison.Ordinal);
    }

    [Theory, InlineData(0), InlineData(-5)]
    public void A_lease_or_a_pause_that_is_over_leaves_no_element(long forMs)
    {
        var rules = Apply(
            NfsExport.Open(Port, null), NfsExport.Pause(Port, 60_000), NfsExport.Open(Port, forMs),
            NfsExport.Pause(Port, forMs));

        Assert.DoesNotContain("elements", rules, StringComparison.Ordinal);
    }

    private static string Apply(params string[] commands)
    {
        Lab.RequireRoot();
        return Namespaces.InNewNetwork(() =>
        {
            using var nftables = new Nftables();
            foreach (var command in commands.Prepend(NfsExport.CreateRules()))
                nftables.Run(command);
            return nftables.Run("list ruleset");
        });
    }
}

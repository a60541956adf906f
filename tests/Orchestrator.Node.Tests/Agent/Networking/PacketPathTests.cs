using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Orchestrator.Agent.Egress;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux.Netlink;
using Xunit;

namespace Orchestrator.Tests.Agent.Networking;

/// <summary>Compares the tables in the README of Networking with the chains that the agent creates.</summary>
public sealed partial class PacketPathTests
{
    private static readonly string[] s_hooks = ["prerouting", "input", "forward", "output", "postrouting"];

    /// <summary>A plan with everything that adds chains: another node, an encrypted network, one with IPv6, and the
    /// machine's own network.</summary>
    private static readonly NetworkPlan s_plan = new(
        16, IPAddress.Parse("192.0.2.1"),
        [
            new("shop", 100, IPNetwork.Parse("10.160.0.0/16"), false) { Ipv6 = IPNetwork.Parse("fd00::/64") },
            new("bank", 101, IPNetwork.Parse("10.161.0.0/16"), true) { Encrypted = true },
            new(MachineNetwork.Id, 102, IPNetwork.Parse("172.30.0.0/16"), false, IsLocal: true),
        ],
        [new(IPAddress.Parse("192.0.2.2"), 17) { OwnAddresses = [IPAddress.Parse("192.0.2.2")], TunnelKey = "key" }]);

    private sealed record Chain(string Hook, int Priority, string Table, string Name)
    {
        public override string ToString() =>
            string.Create(CultureInfo.InvariantCulture, $"{Hook} {Priority} {Table} {Name}");
    }

    [Fact]
    public void The_readme_lists_every_chain_with_its_hook_and_priority()
    {
        var port = new HashSet<int> { 80 };
        var created = new[]
        {
            ForwardingRules.Compute(s_plan), ForwardingRules.ComputeIpv6(s_plan), new Ruleset().ToWhole(),
            new Ruleset(ipv6: true).ToWhole(), Ipv6Redirection.Compute(port, Array.Empty<Listener>(), 1),
            ContainerListener.Rules(1, 2), EgressRules.Base,
        }.SelectMany(Created).Select(c => $"{c}").Order(StringComparer.Ordinal);
        Assert.Equal(created, Documented().Select(c => $"{c}").Order(StringComparer.Ordinal));
    }

    [Fact]
    public void The_readme_has_the_order_in_which_the_kernel_calls_the_chains()
    {
        var path = Documented().Where(c => !c.Table.EndsWith("_dns", StringComparison.Ordinal)).ToList();
        Assert.Equal(path.OrderBy(c => Array.IndexOf(s_hooks, c.Hook)).ThenBy(c => c.Priority), path);
    }

    private static IEnumerable<Chain> Created(string rules)
    {
        var table = TableLine().Match(rules);
        return ChainStart().Matches(rules).Select(m => new Chain(
            m.Groups["hook"].Value, PriorityOf(m.Groups["priority"].Value),
            $"{table.Groups["ip"]} {table.Groups["name"]}", m.Groups["chain"].Value));
    }

    private static IReadOnlyList<Chain> Documented() =>
    [
        .. from line in File.ReadLines(Path.Combine(SourceTree.Root, "src/Orchestrator.Agent/Networking/README.md"))
            let cells = line.Split('|', StringSplitOptions.TrimEntries)
            where cells.Length == 8 && s_hooks.Contains(cells[1])
            from version in cells[5].Split(", ")
            let family = version switch { "4" => "ip", "6" => "ip6", _ => "inet" }
            select new Chain(
                cells[1], PriorityOf(cells[2]), $"{family} {cells[3].Trim('`')}",
                cells[4].Trim('`')),
    ];

    // Returns the kernel's number for a priority's name, from include/uapi/linux/netfilter_ipv4.h.
    private static int PriorityOf(string text) => text switch
    {
        "raw" => -300,
        "mangle" => -150,
        "dstnat" => -100,
        "filter" => 0,
        "srcnat" => 100,
        _ => int.Parse(text, CultureInfo.InvariantCulture),
    };

    [GeneratedRegex(@"^table (?<ip>ip6?|inet) (?<name>\w+) \{", RegexOptions.Multiline)]
    private static partial Regex TableLine();

    [GeneratedRegex(@"chain (?<chain>\w+) \{\s*type \w+ hook (?<hook>\w+) priority (?<priority>[\w-]+);")]
    private static partial Regex ChainStart();
}

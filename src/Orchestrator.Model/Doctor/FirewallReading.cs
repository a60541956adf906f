namespace Orchestrator.Model.Doctor;

/// <summary>Finds foreign firewall rules that drop the traffic of containers. It reads the output of <c>nft list
/// ruleset</c>.</summary>
public static class FirewallReading
{
    private static readonly string[] s_ours = ["ip orchestrator", "ip orchestrator_networks"], s_families = ["ip", "inet"];

    // Two sample packets: one from the network of a container to the outside, and one to a published port.
    private static readonly FirewallPacket[] s_packets =
        [new FirewallPacket("orcv0", "eth0"), new FirewallPacket("eth0", "orcv0", IsTranslated: true)];

    public static IReadOnlyList<FirewallDrop> Drops(string ruleset) =>
        [.. Tables(ruleset).Where(t => s_families.Contains(t.Name.Split(' ')[0]) && !s_ours.Contains(t.Name)).SelectMany(Drops)];

    private static IEnumerable<FirewallDrop> Drops(FirewallTable table) =>
        from chain in table.Chains
        where chain.Value.FirstOrDefault()?.Contains("hook forward", StringComparison.Ordinal) == true
        let rule = s_packets.Select(p => DropIn(table, chain.Key, p)).FirstOrDefault(r => r is not null)
        where rule is not null
        select new FirewallDrop
        {
            Table = table.Name, Chain = chain.Key, Rule = rule, DockerUser = table.Chains.ContainsKey("DOCKER-USER"),
            Ufw = table.Chains.ContainsKey("ufw-before-forward"),
        };

    /// <returns>The rule that drops the packet, or null if the packet passes.</returns>
    private static string? DropIn(FirewallTable table, string chain, FirewallPacket packet)
    {
        var (verdict, rule) = table.Judge(chain, packet, 0);
        return verdict == FirewallVerdict.Drop ? rule
            : verdict is null && table.Chains[chain][0].Contains("policy drop", StringComparison.Ordinal) ? "policy drop"
            : null;
    }

    private static List<FirewallTable> Tables(string ruleset)
    {
        var tables = new List<FirewallTable>();
        List<string>? rules = null;
        var isInBlock = false;
        foreach (var line in ruleset.Split('\n').Select(l => l.Trim()))
        {
            var words = line.Split(' ');
            if (words is ["table", var family, var name, "{", ..])
                tables.Add(new FirewallTable($"{family} {name}"));
            else if (words is ["chain", var chain, "{", ..])
                (tables[^1].Chains[chain], isInBlock) = (rules = [], true);
            else if (words is ["set" or "map" or "flowtable" or "counter" or "quota" or "limit", _, "{", ..])
                (rules, isInBlock) = (null, true);
            else if (line == "}" && isInBlock)
                (rules, isInBlock) = (null, false);
            else if (line.Length > 0 && !line.StartsWith('#'))
                rules?.Add(line);
        }
        return tables;
    }
}

/// <summary>The first packet of a connection, described by the interfaces on which it arrives and leaves.</summary>
internal sealed record FirewallPacket(string From, string To, bool IsTranslated = false);

internal enum FirewallVerdict
{
    Accept,
    Drop,
    Return,
}

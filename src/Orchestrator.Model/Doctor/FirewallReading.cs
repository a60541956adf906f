namespace Orchestrator.Model.Doctor;

/// <summary>Finds foreign firewall rules that drop the traffic of containers. It reads the output of <c>nft list
/// ruleset</c>.</summary>
public static class FirewallReading
{
    /// <summary>Returns at most one drop for each chain and port, and prefers a certain one.</summary>
    public static IReadOnlyList<FirewallDrop> Drops(string ruleset, IReadOnlyList<FirewallPacket> packets) =>
    [
        .. from table in Tables(ruleset).Where(IsForeign)
           from packet in packets
           from chain in table.ChainsAt(packet.Hook)
           let drop = table.FindDrop(chain, packet)
           where drop is not null
           orderby drop.Uncertain
           group drop by (table, chain, drop.Port) into same
           select same.First(),
    ];

    /// <summary>Returns the foreign tables that see these packets, from the output of <c>nft list chains</c>.</summary>
    public static IEnumerable<string> TablesFor(string chains, IReadOnlyList<FirewallPacket> packets) =>
        from table in Tables(chains)
        where IsForeign(table) && packets.Any(packet => table.ChainsAt(packet.Hook).Any())
        select table.Name;

    private static bool IsForeign(FirewallTable table) => !table.IsDormant
        && table.Name.Split(' ') is ["ip" or "inet", var name] && name.Split('_')[0] != "orchestrator";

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
            else if (words is ["flags", "dormant"])
                tables[^1].IsDormant = true;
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

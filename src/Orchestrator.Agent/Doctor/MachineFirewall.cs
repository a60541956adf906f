using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;

namespace Orchestrator.Agent.Doctor;

/// <summary>Lists the firewall rules that other programs have set on this machine, and finds the drops.</summary>
internal static class MachineFirewall
{
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(5);

    public static IReadOnlyList<FirewallDrop> FindDrops(IReadOnlyList<FirewallPacket> packets)
    {
        var hasLegacy = SettingsFiles.Lines("/proc/thread-self/net/ip_tables_names").Contains("filter");
        return [.. FindInNftables(packets), .. hasLegacy ? FindByIptables(packets, isLegacy: true) ?? [] : []];
    }

    // The whole ruleset is not listed, because the agent's own tables can be large.
    private static List<FirewallDrop> FindInNftables(IReadOnlyList<FirewallPacket> packets)
    {
        try
        {
            using var nftables = new Nftables();
            var chains = nftables.Run("list chains");
            var usesIptables = chains.Contains("chain FORWARD {", StringComparison.Ordinal);
            return [.. FirewallReading.TablesFor(chains, packets).SelectMany(table =>
                (usesIptables && table == "ip filter" ? FindByIptables(packets, isLegacy: false) : null)
                ?? FirewallReading.Drops(nftables.Run($"list table {table}"), packets))];
        }
        catch (NftablesException)
        {
            // A table has just been removed, or nftables does not work, which the check of the kernel reports.
            return [];
        }
    }

    /// <returns>Null if the program is missing, or cannot show all rules.</returns>
    private static IReadOnlyList<FirewallDrop>? FindByIptables(IReadOnlyList<FirewallPacket> packets, bool isLegacy)
    {
        try
        {
            var name = isLegacy ? "iptables-legacy" : "iptables-nft";
            var rules = new OutsideProgram(name, "-S").Run(ListTimeout);
            return rules.Contains("-P FORWARD", StringComparison.Ordinal)
                ? LegacyRules.Drops(rules, packets, isLegacy) : null;
        }
        catch (ProgramException)
        {
            return null;
        }
    }
}

using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Agent.Endpoints;

/// <summary>Replaces the whole nftables table, in the network namespace of the calling thread.</summary>
internal static class WholeTable
{
    /// <param name="isPortable">Chooses the way for old versions of libnftables, whatever the version is. That way
    /// needs two transactions, and the table balances correctly after each of them.</param>
    public static void Replace(Ruleset rules, NetlinkSocket netfilter, bool isPortable = false)
    {
        using var nftables = new Nftables();
        isPortable |= nftables.IsOld;
        nftables.Run(rules.ToWhole(isPortable));
        if (isPortable)
            rules.ToSharedMaps().Commit(netfilter);
    }
}

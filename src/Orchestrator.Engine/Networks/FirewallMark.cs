using Orchestrator.Linux.Netlink;

namespace Orchestrator.Engine.Networks;

/// <summary>All that a check of the firewall depends on. Listing the rules is slow, so equal marks save it.</summary>
/// <param name="Generation">The kernel raises this number with each change of any table.</param>
/// <param name="Forwarding">The machine's settings for forwarding packets.</param>
internal sealed record FirewallMark(NetworkPlan Plan, uint Generation, string Forwarding)
{
    public static FirewallMark Read(NetworkPlan plan)
    {
        using var socket = NftablesTransaction.OpenSocket();
        return new FirewallMark(
            plan, new NftablesReader(socket, NftablesFamily.Inet).ReadGeneration(),
            ForeignTraffic.ReadSettings(plan.Networks.Any(network => network.Ipv6 is not null)));
    }
}

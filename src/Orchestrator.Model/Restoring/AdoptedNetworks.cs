using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Restoring;

/// <summary>
/// Adds networks that running replicas use, but the restored state does not contain, because they are newer than the
/// backup.
/// </summary>
internal static class AdoptedNetworks
{
    public static void Put(Draft draft, IEnumerable<Network> told)
    {
        foreach (var network in told)
            if (draft.Network(network.Id) is null && IsFree(draft, network))
                draft.Put(network.Clone());
    }

    // Returns whether no other network of the restored cluster has the same addresses by now. Otherwise the network is
    // not added, because neither of the two would work.
    private static bool IsFree(Draft draft, Network network) =>
        NetworkNames.IsGood(network.Id) && Subnet.TryParse(network.Subnet, out var subnet)
        && draft.Networks.All(n => n.Vni != network.Vni && !Subnet.Of(n).Overlaps(subnet)
            && (n.Ipv6Subnet.Length == 0 || n.Ipv6Subnet != network.Ipv6Subnet));
}

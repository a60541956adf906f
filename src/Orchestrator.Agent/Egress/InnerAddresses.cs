using System.Net;
using Orchestrator.Engine.Networks;
using Orchestrator.Model.Egress;

namespace Orchestrator.Agent.Egress;

/// <summary>The addresses that no name opens, because the owner of a name can let it point anywhere.</summary>
internal static class InnerAddresses
{
    // The last network has the metadata service of Amazon's machines, which is link-local only in IPv4.
    private static readonly IPNetwork[] s_special =
    [
        .. "0.0.0.0/8 127.0.0.0/8 169.254.0.0/16 224.0.0.0/3 ::/96 fe80::/10 ff00::/8 fd00:ec2::/32"
            .Split(' ').Select(IPNetwork.Parse),
    ];

    /// <summary>The rules in the kernel also exclude all addresses that this machine has at the moment.</summary>
    public static bool Contains(NetworkPlan plan, IPAddress address) =>
        address.IsIPv4MappedToIPv6 || s_special.Any(network => network.Contains(address))
        || NetworksOf(plan).Any(network => network.Contains(address)) || MachinesOf(plan).Contains(address);

    /// <summary>Returns the cluster's own addresses that would otherwise count as the internet.</summary>
    public static IEnumerable<AddressBlock> PublicOf(NetworkPlan plan) => NetworksOf(plan)
        .Select(network => BlockOf(network.BaseAddress) with { Prefix = network.PrefixLength })
        .Concat(MachinesOf(plan).Select(BlockOf)).Where(block => !PrivateNetworks.Contain(block));

    private static AddressBlock BlockOf(IPAddress address) => AddressBlock.Of(address.GetAddressBytes());

    private static IEnumerable<IPNetwork> NetworksOf(NetworkPlan plan) => plan.Networks.Select(each => each.Subnet)
        .Concat(plan.Networks.Select(each => each.Ipv6).OfType<IPNetwork>());

    private static IEnumerable<IPAddress> MachinesOf(NetworkPlan plan) =>
        plan.Peers.SelectMany(peer => (peer.OwnAddresses ?? []).Append(peer.Address))
            .Concat(plan.Closed?.Select(server => server.Address) ?? []).Append(plan.UnderlayAddress);
}

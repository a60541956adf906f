using System.Net;
using Orchestrator.Engine.Networks;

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
        || plan.Networks.Any(n => n.Subnet.Contains(address) || n.Ipv6?.Contains(address) == true)
        || plan.UnderlayAddress.Equals(address)
        || plan.Peers.Any(peer => peer.Address.Equals(address) || peer.OwnAddresses?.Contains(address) == true)
        || plan.Closed?.Any(server => server.Address.Equals(address)) == true;
}

using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Networks;

/// <summary>Checks the virtual IPs that users choose for services (`ipv4_address`). Any free address of the subnet is
/// allowed, even in the range of a node.</summary>
internal static class ChosenAddress
{
    /// <summary>Refuses a stack if one of its services asks for a virtual IP that it cannot get, for example because a
    /// node uses it.</summary>
    public static Refusal? Check(Draft draft, string stack, Network network)
    {
        var asked = draft.Level < FormatLevel.Second ? [] : AskedFor(draft, stack, network);
        foreach (var (service, address) in asked)
        {
            var id = ServiceIds.Of(stack, service);
            if (draft.Service(id)?.VirtualIps.GetValueOrDefault(network.Id) == address)
                continue;
            if ((ObstacleIn(Subnet.Of(network), address) ?? HolderOf(draft, network, address)) is { } reason)
                return Refused(id, network, address, reason);
        }
        return null;
    }

    /// <summary>Returns the virtual IPs that users chose inside the address ranges of nodes. These must not be given to
    /// containers. Services that the current change adds are included.</summary>
    public static IReadOnlySet<string> AmongNodes(Draft draft, Network network)
    {
        var subnet = Subnet.Of(network);
        return draft.Services.Select(s => s.VirtualIps.GetValueOrDefault(network.Id)).OfType<string>()
            .Concat(AskedFor(draft, network.Stack, network).Select(a => a.Address))
            .Where(a => subnet.Contains(a) && !subnet.IsInVirtualRange(a)).ToHashSet(StringComparer.Ordinal);
    }

    /// <summary>Returns the addresses that a stack asks for, also for services that are not stored yet.</summary>
    public static IEnumerable<string> Reserved(Draft draft, string stack, Network network) =>
        draft.Level < FormatLevel.Fifth ? [] : AskedFor(draft, stack, network).Select(asked => asked.Address);

    public static Refusal Refused(string serviceId, Network network, string address, string reason) =>
        Refuse.Conflict($"service {serviceId}: address {address} in network {network.Id} {reason}; choose another one");

    private static IEnumerable<(string Service, string Address)> AskedFor(Draft draft, string stack, Network network) =>
        from service in draft.Stack(stack)?.Spec.Services ?? []
        from attachment in service.Networks
        where attachment.Address.Length > 0 && NetworkNames.IdOf(stack, attachment) == network.Id
        select (service.Name, attachment.Address);

    private static string? ObstacleIn(Subnet subnet, string address) =>
        !subnet.Contains(address) ? $"is not in its subnet {subnet}"
        : address == subnet.First ? $"is the network address of {subnet}"
        : address == subnet.Gateway ? $"is the gateway of {subnet}"
        : address == subnet.Last ? $"is the broadcast address of {subnet}"
        : subnet.IsKeptForNodes(address) ? "is kept for a node" : null;

    private static string? HolderOf(Draft draft, Network network, string address)
    {
        // A node itself uses the first address of its first range (share), so a service cannot have it.
        var share = network.Shares.DistinctBy(s => s.NodeNumber)
            .FirstOrDefault(s => Subnet.Of(network).ShareStart(s.Number) == address);
        if (share is not null && draft.Nodes.FirstOrDefault(n => n.Number == share.NodeNumber) is { } node)
            return $"is that of node {node.Hostname}";
        var replica = draft.Nodes.SelectMany(n => draft.ReplicasOn(n.Id).All.Values)
            .FirstOrDefault(r => r.IsLive() && r.Observed?.Addresses.GetValueOrDefault(network.Id) == address);
        return replica is null ? null : $"is that of a container of service {replica.ServiceId}";
    }
}

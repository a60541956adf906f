using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Networks;

internal static class VirtualIps
{
    /// <summary>Chooses the virtual IP of a service on a network. It is the one in the compose file, or else the one
    /// that the service already has, or else a free one. If none is possible, the result has the reason.</summary>
    public static (string Address, Refusal? Refusal) Choose(
        Service service, NetworkAttachment attachment, Network network, string? kept, IEnumerable<Service> services,
        int level = FormatLevel.Newest, IEnumerable<string>? reserved = null)
    {
        var subnet = Subnet.Of(network);
        if (attachment.Address.Length > 0)
            return (attachment.Address, OutsideRange(service, network, subnet, attachment.Address, level)
                ?? ObstacleTo(service, network, attachment.Address, services));
        if (kept is not null)
            return (kept, null);
        var taken = services.Select(s => s.VirtualIps.GetValueOrDefault(network.Id)).OfType<string>().ToHashSet(StringComparer.Ordinal);
        taken.UnionWith(reserved ?? []);
        return subnet.VirtualIps().FirstOrDefault(ip => !taken.Contains(ip)) is { } free ? (free, null)
            : ("", Refuse.Exhausted($"service {service.Id}: network {network.Id} has no virtual IP left: {subnet} has {subnet.VirtualIpCount} "
                + "and each service takes one; use another network, or a larger subnet"));
    }

    // Refuses an address outside the range of virtual IPs, but only while the cluster may have servers of the first
    // release. They refuse it with exactly this message, and include the message in the digest of the state.
    private static Refusal? OutsideRange(Service service, Network network, Subnet subnet, string address, int level) =>
        level >= FormatLevel.Second || subnet.VirtualIps().Contains(address) ? null : Refuse.Invalid(
            $"service {service.Id}: address {address} is not one for services in network {network.Id}; "
            + $"these are {subnet.VirtualIps().First()} to {subnet.VirtualIps().Last()}: the rest is for containers");

    private static Refusal? ObstacleTo(
        Service service, Network network, string address, IEnumerable<Service> services)
    {
        var others = services.Where(s => s.Id != service.Id);
        return others.FirstOrDefault(s => s.VirtualIps.GetValueOrDefault(network.Id) == address) is { } holder
            ? ChosenAddress.Refused(service.Id, network, address, $"is that of service {holder.Id}") : null;
    }
}

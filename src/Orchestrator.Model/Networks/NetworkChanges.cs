using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Networks;

internal static class NetworkChanges
{
    // The lowest VXLAN ids for networks of the first release and of later ones. Later releases use higher ids, because
    // Docker Swarm's begin at 4096, and two networks of one machine cannot have the same id.
    private const uint EarlierFirstVni = 4097, DistantFirstVni = 10_000_001, LastVni = (1 << 24) - 1;

    /// <summary>Returns the lowest VXLAN id for new networks. Changes that the first release wrote to the Raft log
    /// still get its lower ids, because every server must compute the same state.</summary>
    public static uint FirstVniOf(Change change) => change.DistantNetworks ? DistantFirstVni : EarlierFirstVni;

    public static Refusal? Put(Draft draft, string stack, NetworkSpec spec) =>
        PutNetwork(draft, stack, spec)
        ?? ChosenAddress.Check(draft, stack, draft.Network(NetworkNames.IdOf(stack, spec))!);

    private static Refusal? PutNetwork(Draft draft, string stack, NetworkSpec spec)
    {
        var id = NetworkNames.IdOf(stack, spec);
        if (spec.External)
            return draft.Network(id) is not null ? null : Refuse.NotFound($"network {spec.Name}: external: true, but the cluster has no network {id}; "
                + $"make it with orc network create {id}, or leave external out");
        var wanted = new Network
        {
            Id = id, Stack = stack, Name = spec.Name, Internal = spec.Internal, Attachable = spec.Attachable, Encrypted = spec.Encrypted, Labels = { spec.Labels },
        };
        if (draft.Network(id) is not { } known)
            return Create(draft, wanted, spec.Subnet, spec.Ipv6, spec.Ipv6Subnet);
        if (known.Stack != stack)
            return Refuse.Conflict(known.Stack.Length == 0
                ? $"network {spec.Name} of stack {stack}: the cluster has a network {id} of its own; write external: true to use that one, or choose another name"
                : $"network {spec.Name} of stack {stack}: its id {id} is that of network {known.Name} of stack {known.Stack}; "
                    + "rename one of them, or write external: true to use that one");
        if (spec.Subnet.Length > 0 && spec.Subnet != known.Subnet)
            return Refuse.Conflict($"network {id}: subnet is {known.Subnet} and cannot become {spec.Subnet} while the network exists; "
                + "remove the line, or give the network another name");
        if (ObstacleToIpv6(known, spec) is { } obstacle)
            return Refuse.Conflict($"network {id}: {obstacle}, as containers on it keep the addresses that they have; give the network another name");
        if (spec.Encrypted && !known.Encrypted && draft.Nodes.FirstOrDefault(n => n.Description.WireguardKey.Length == 0) is { } plain)
            return Refuse.Conflict($"network {id}: it cannot become encrypted, as containers on node {plain.Hostname} would be cut off: "
                + "its kernel has no WireGuard; give the network another name, or remove that node");
        (wanted.Vni, wanted.Subnet, wanted.Ipv6Subnet, wanted.Revision) = (known.Vni, known.Subnet, known.Ipv6Subnet, known.Revision);
        wanted.Shares.AddRange(known.Shares);
        wanted.Closed = known.Closed;
        // Servers of earlier levels drop this field, and all servers must compute the same state.
        wanted.OnDemand = known.OnDemand && draft.Level >= FormatLevel.Sixth;
        if (!wanted.Equals(known))
            draft.Put(wanted);
        return null;
    }

    /// <summary>Creates a network of the cluster, which belongs to no stack. Every stack may use it.</summary>
    public static Refusal? Create(Draft draft, CreateNetwork create)
    {
        if (NetworkNames.Error(create.Name) is { } error)
            return Refuse.Invalid($"network: {error}");
        if (create.Subnet.Length > 0 && !Subnet.TryParse(create.Subnet, out _))
            return Refuse.Invalid($"network {create.Name}: subnet is '{create.Subnet}'; it must be {Subnet.Accepted}");
        if (create.Ipv6Subnet.Length > 0 && !Ipv6Subnet.TryParse(create.Ipv6Subnet, out _))
            return Refuse.Invalid($"network {create.Name}: IPv6 subnet is '{create.Ipv6Subnet}'; it must be {Ipv6Subnet.Accepted}");
        if (draft.Network(create.Name) is { } known)
            return Refuse.Conflict($"network {create.Name}: there is one already{(known.Stack.Length > 0 ? $", of stack {known.Stack}" : "")}; "
                + "choose another name, or remove that one first");
        var network = new Network
        {
            Id = create.Name, Name = create.Name, Internal = create.Internal, Attachable = true, Encrypted = create.Encrypted, Labels = { create.Labels },
        };
        return Create(draft, network, create.Subnet, create.Ipv6, create.Ipv6Subnet);
    }

    public static Refusal? Remove(Draft draft, string id)
    {
        if (draft.Network(id) is not { } network)
            return Refuse.NotFound($"network {id}: there is no such network; orc network ls lists them");
        if (network.Stack.Length > 0)
            return Refuse.Conflict(
                $"network {id}: it belongs to stack {network.Stack}, and is removed only together with it");
        var users = draft.Services.Where(s => NetworkUsers.IsOn(s, draft.ReplicasOf(s.Id), id)).Select(s => s.Id).ToList();
        if (users.Count > 0)
        {
            var (are, them) = users.Count == 1 ? ("is", "it") : ("are", "them");
            return Refuse.Conflict($"network {id}: {string.Join(", ", users)} {are} on it; take {them} off or remove {them} first");
        }
        draft.RemoveNetwork(id);
        return null;
    }

    private static string? ObstacleToIpv6(Network known, NetworkSpec spec)
    {
        if (spec.Ipv6 != known.Ipv6Subnet.Length > 0)
            return spec.Ipv6 ? "it has no IPv6, and can get none" : "it has IPv6, and cannot lose it";
        return spec.Ipv6Subnet.Length > 0 && Ipv6Subnet.TryParse(spec.Ipv6Subnet, out var subnet) && subnet.ToString() != known.Ipv6Subnet
            ? $"its IPv6 subnet is {known.Ipv6Subnet} and cannot become {subnet}" : null;
    }

    private static Refusal? Create(Draft draft, Network network, string subnet, bool ipv6, string ipv6Subnet)
    {
        if (subnet.Length > 0 && SubnetChoice.ObstacleTo(draft, subnet) is { } obstacle)
            return Refuse.Conflict($"network {network.Id}: subnet {subnet} {obstacle}; choose another one, or none");
        if ((subnet.Length > 0 ? subnet : SubnetChoice.FindFree(draft)) is not { } given)
            return Refuse.Exhausted($"network {network.Id}: no free subnet is left in "
                + $"{SubnetPool.Describe(draft.Cluster?.SubnetPool ?? "")}; remove a network, or write a subnet of its "
                + "own");
        (network.Vni, network.Subnet) = (FreeVni(draft), given);
        if (ipv6 && GiveIpv6(draft, network, ipv6Subnet) is { } taken)
            return taken;
        if (NetworkShares.Begin(draft, network) is { } refusal)
            return refusal;
        draft.Put(network);
        return null;
    }

    private static Refusal? GiveIpv6(Draft draft, Network network, string text)
    {
        if (!Ipv6Subnet.TryParse(text, out var subnet))
            subnet = Ipv6Subnet.Of(draft.Cluster?.Id ?? "", network.Vni);
        if (draft.Networks.FirstOrDefault(n => Ipv6Subnet.TryParse(n.Ipv6Subnet, out var other) && other.Overlaps(subnet)) is { } holder)
            return Refuse.Conflict($"network {network.Id}: IPv6 subnet {subnet} overlaps {holder.Ipv6Subnet} of network {holder.Id}; choose another one, or none");
        if (draft.Nodes.FirstOrDefault(n => n.Description.OwnAddresses.Any(subnet.Contains)) is { } node)
            return Refuse.Conflict($"network {network.Id}: IPv6 subnet {subnet} holds an address of node {node.Hostname}; choose another one, or none");
        network.Ipv6Subnet = subnet.ToString();
        return null;
    }

    private static uint FreeVni(Draft draft)
    {
        var taken = draft.Networks.Select(n => n.Vni).ToHashSet();
        var vni = draft.FirstVni;
        while (taken.Contains(vni) && vni < LastVni)
            vni++;
        return vni;
    }
}

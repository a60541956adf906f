using Orchestrator.Model.Specs;

namespace Orchestrator.Model.State;

/// <summary>Finds violated invariants of the state, which only a bug in a server can cause. Only the objects that a
/// change puts or removes are checked, so a check costs as little as the change itself.</summary>
/// <param name="before">The state before the change.</param>
internal sealed class StateLaws(ClusterState before)
{
    /// <summary>The number of violations to report, because one bug can violate an invariant for thousands of
    /// objects.</summary>
    private const int BrokenMost = 10;

    private readonly List<Replica> _replicas = [];
    private readonly List<string> _removedServices = [], _removedNodes = [];
    private readonly List<Service> _services = [];
    private readonly List<Network> _networks = [];
    private readonly List<Node> _nodes = [];
    private readonly HashSet<(string Repository, string Digest)> _manifests = [];

    /// <summary>Returns the violated invariants of a whole state.</summary>
    public static IReadOnlyList<BrokenLaw> OfWhole(ClusterState state)
    {
        var laws = new StateLaws(ClusterState.Empty);
        laws._replicas.AddRange(state.Replicas.Values);
        laws._services.AddRange(state.Services.Values);
        laws._networks.AddRange(state.Networks.Values);
        laws._nodes.AddRange(state.Nodes.Values);
        foreach (var repository in state.Registry.Repositories.Values)
            laws.PutManifests(repository.Name, repository.Manifests.Keys);
        return laws.Broken(new Draft(state, state.Revision, state.Term, 0));
    }

    public void Put(Replica replica) => _replicas.Add(replica);

    public void Put(Service service) => _services.Add(service);

    public void Put(Network network) => _networks.Add(network);

    public void Put(Node node) => _nodes.Add(node);

    public void PutManifests(string repository, IEnumerable<string> digests) =>
        _manifests.UnionWith(digests.Select(digest => (repository, digest)));

    public void RemoveService(string id) => _removedServices.Add(id);

    public void RemoveNode(string id) => _removedNodes.Add(id);

    /// <param name="after">The state that the change leads to.</param>
    public IReadOnlyList<BrokenLaw> Broken(Draft after) => IsEmpty ? [] :
        [.. Replicas(after).Concat(Removed(after)).Concat(ContainerAddresses(after)).Concat(VirtualIps(after))
            .Concat(Nodes(after)).Concat(Networks(after)).Concat(RegistryLaws.Broken(after, _manifests))
            .Take(BrokenMost)];

    private bool IsEmpty => _replicas.Count + _removedServices.Count + _removedNodes.Count + _services.Count
        + _networks.Count + _nodes.Count + _manifests.Count == 0;

    private IEnumerable<BrokenLaw> Replicas(Draft after)
    {
        foreach (var replica in _replicas.Where(r => after.Replica(r.Id) == r))
        {
            if (after.Service(replica.ServiceId) is null)
                yield return new("a replica has its service", $"{Name(replica)}: no service {replica.ServiceId}");
            if (replica.IsPlaced() && replica.IsLive() && after.Node(replica.NodeId) is null)
                yield return new("a live replica has its node", $"{Name(replica)}: no node {replica.NodeId}");
            if (before.Replicas.GetValueOrDefault(replica.Id) is not { } known)
                continue;
            if (known.ServiceId != replica.ServiceId || known.Slot != replica.Slot)
                yield return new("a replica has one slot", $"{Name(known)}, then {Name(replica)}");
            if (known.IsPlaced() && known.NodeId != replica.NodeId)
                yield return new("a replica has one node", $"{Name(replica)}: {known.NodeId}, then {replica.NodeId}");
        }
    }

    private IEnumerable<BrokenLaw> Removed(Draft after)
    {
        foreach (var id in _removedServices.Where(id => after.Service(id) is null))
            if (!after.ReplicasOf(id).Slots.IsEmpty)
                yield return new("a replica has its service", $"service {id} was removed before its replicas");
        foreach (var id in _removedNodes.Where(id => after.Node(id) is null))
            if (after.ReplicasOn(id).Live > 0)
                yield return new("a live replica has its node", $"node {id} was removed before its replicas ended");
    }

    private IEnumerable<BrokenLaw> ContainerAddresses(Draft after)
    {
        var nodes = _replicas.Where(HasNewAddress).Select(r => r.NodeId).Distinct(StringComparer.Ordinal);
        foreach (var node in nodes)
        {
            var holders = new Dictionary<(string Network, string Address), Replica>();
            foreach (var replica in after.ReplicasOn(node).All.Values.Where(r => r.IsLive()))
                foreach (var (network, address) in replica.Observed.Addresses)
                    if (!holders.TryAdd((network, address), replica))
                        yield return new(
                            "an address has one container",
                            $"{address} in network {network}: {Name(replica)} and {Name(holders[(network, address)])}");
        }
    }

    private bool HasNewAddress(Replica replica)
    {
        if (!replica.IsLive() || replica.Observed is not { Addresses.Count: > 0 } observed)
            return false;
        var known = before.Replicas.GetValueOrDefault(replica.Id)?.Observed;
        return known is null || !known.Addresses.Equals(observed.Addresses);
    }

    private IEnumerable<BrokenLaw> VirtualIps(Draft after)
    {
        if (!_services.Exists(HasNewVirtualIp))
            yield break;
        var holders = new Dictionary<(string Network, string Address), Service>();
        foreach (var service in after.Services)
            foreach (var (network, address) in service.VirtualIps)
                if (!holders.TryAdd((network, address), service))
                    yield return new(
                        "a virtual IP has one service",
                        $"{address} in network {network}: {holders[(network, address)].Id} and {service.Id}");
    }

    private bool HasNewVirtualIp(Service service) => service.VirtualIps.Count > 0
        && before.Services.GetValueOrDefault(service.Id)?.VirtualIps.Equals(service.VirtualIps) != true;

    private IEnumerable<BrokenLaw> Nodes(Draft after)
    {
        if (!_nodes.Exists(n => before.Nodes.GetValueOrDefault(n.Id)?.Number != n.Number))
            yield break;
        var holders = new Dictionary<int, Node>();
        foreach (var node in after.Nodes.Where(n => n.Number > 0))
            if (!holders.TryAdd(node.Number, node))
                yield return new(
                    "a node number has one node", $"{node.Number}: {holders[node.Number].Id} and {node.Id}");
    }

    private IEnumerable<BrokenLaw> Networks(Draft after)
    {
        foreach (var network in _networks.Where(n => after.Network(n.Id) == n && !before.Networks.ContainsKey(n.Id)))
            foreach (var other in after.Networks.Where(o => o.Id != network.Id))
            {
                if (other.Vni == network.Vni)
                    yield return new("a VXLAN id has one network", $"{network.Vni}: {network.Id} and {other.Id}");
                if (Subnet.Of(other).Overlaps(Subnet.Of(network)))
                    yield return new(
                        "an address belongs to one network",
                        $"{network.Id} has {network.Subnet}, and {other.Id} has {other.Subnet}");
            }
    }

    private static string Name(Replica replica) => $"replica {replica.Id} ({replica.ServiceId}.{replica.Slot})";
}

using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Networking;

/// <summary>
/// Stores the networks, peers (other nodes) and endpoints (services with their backends) that the leader has sent to
/// this node. The first message of a session has all of them, and later messages have only changes.
/// </summary>
internal sealed class AssignedNetworks
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, ServiceEndpoint> _endpoints = new(StringComparer.Ordinal);

    private Dictionary<string, Subnet> _subnets = [];

    public IReadOnlyList<Network> Networks { get; private set; } = [];

    public IReadOnlyList<Peer> Peers { get; private set; } = [];

    /// <summary>True if all traffic between nodes goes through WireGuard.</summary>
    public bool AllInTunnel { get; private set; }

    /// <summary>The addresses and ports on which the cluster's servers listen. Containers must not reach
    /// them.</summary>
    public IReadOnlyList<string> ServerPorts { get; private set; } = [];

    /// <summary>The ports that the cluster itself needs. The object is replaced only when the ports change, so callers
    /// can compare references.</summary>
    public ClusterPorts ClusterPorts { get; private set; } = ClusterPorts.Of([]);

    /// <summary>The numbers of nodes that the leader considers lost.</summary>
    public IReadOnlyList<int> LostNodes => [.. Peers.Where(p => p.Lost).Select(p => p.Number)];

    public IReadOnlyList<ServiceEndpoint> Endpoints
    {
        get
        {
            lock (_lock)
                return [.. _endpoints.Values];
        }
    }

    public Subnet? SubnetOf(string networkId) => _subnets.TryGetValue(networkId, out var subnet) ? subnet : null;

    public ServiceEndpoint? Find(string serviceId)
    {
        lock (_lock)
            return _endpoints.GetValueOrDefault(serviceId);
    }

    /// <summary>
    /// Returns whether the assignments change the networks, so that this node must set them up anew. Changes of
    /// services and replicas do not need this.
    /// </summary>
    public static bool ChangesPlan(Assignments assignments) =>
        assignments.Whole || assignments.ServerPortsSet || assignments.HasWireguard || ChangesNetworks(assignments)
        || ChangesPeers(assignments);

    public void Merge(Assignments assignments)
    {
        if (ChangesNetworks(assignments))
        {
            Networks = assignments.Whole || assignments.NetworksSet ? [.. assignments.Networks]
                : With(Networks, assignments.PutNetworks, assignments.RemoveNetworks, n => n.Id);
            _subnets = Networks.ToDictionary(n => n.Id, Subnet.Of, StringComparer.Ordinal);
        }
        if (ChangesPeers(assignments))
            Peers = assignments.Whole || assignments.PeersSet ? [.. assignments.Peers]
                : With(Peers, assignments.PutPeers, assignments.RemovePeers, p => p.NodeId);
        if (assignments.Whole || assignments.HasWireguard)
            AllInTunnel = assignments.Wireguard;
        if (assignments.Whole || assignments.ServerPortsSet)
            (ServerPorts, ClusterPorts) = ([.. assignments.ServerPorts], ClusterPorts.Of([.. assignments.ServerPorts]));
        lock (_lock)
        {
            if (assignments.Whole)
                _endpoints.Clear();
            foreach (var id in assignments.RemoveEndpoints)
                _endpoints.Remove(id);
            foreach (var endpoint in assignments.PutEndpoints)
                _endpoints[endpoint.ServiceId] = endpoint;
            foreach (var change in assignments.ChangeBackends)
                if (_endpoints.TryGetValue(change.ServiceId, out var endpoint))
                    _endpoints[change.ServiceId] = With(endpoint, change);
        }
    }

    /// <summary>Returns the ids of services that the assignments change.</summary>
    public static IEnumerable<string> NamedIn(Assignments assignments) =>
    [
        .. assignments.RemoveEndpoints, .. assignments.PutEndpoints.Select(e => e.ServiceId),
        .. assignments.ChangeBackends.Select(c => c.ServiceId),
    ];

    /// <summary>
    /// Returns a copy without the replicas, because these are saved in their own records. The copy has all that
    /// <see cref="Merge"/> uses: networks, peers and endpoints.
    /// </summary>
    public static Assignments PartOf(Assignments assignments)
    {
        var part = assignments.Clone();
        part.Put.Clear();
        part.Remove.Clear();
        return part;
    }

    private static bool ChangesNetworks(Assignments assignments) => assignments.Whole || assignments.NetworksSet
        || assignments.PutNetworks.Count + assignments.RemoveNetworks.Count > 0;

    private static bool ChangesPeers(Assignments assignments) => assignments.Whole || assignments.PeersSet
        || assignments.PutPeers.Count + assignments.RemovePeers.Count > 0;

    /// <summary>Adds, replaces and removes elements of a list. The result is sorted by id, like the leader's
    /// list.</summary>
    private static T[] With<T>(
        IReadOnlyList<T> all, IEnumerable<T> put, IEnumerable<string> removed, Func<T, string> idOf)
    {
        var byId = new SortedDictionary<string, T>(all.ToDictionary(idOf), StringComparer.Ordinal);
        foreach (var id in removed)
            byId.Remove(id);
        foreach (var one in put)
            byId[idOf(one)] = one;
        return [.. byId.Values];
    }

    // Changes a copy of the endpoint, because other threads may be reading the original.
    private static ServiceEndpoint With(ServiceEndpoint endpoint, BackendsChange change)
    {
        var next = endpoint.Clone();
        var gone = change.Remove.Concat(change.Put.Select(b => b.ReplicaId)).ToHashSet(StringComparer.Ordinal);
        foreach (var network in next.Networks.Where(n => n.NetworkId == change.NetworkId))
        {
            var backends = network.Backends.Where(b => !gone.Contains(b.ReplicaId)).Concat(change.Put).OrderBy(b => b.Slot).ToList();
            network.Backends.Clear();
            network.Backends.AddRange(backends);
        }
        return next;
    }

    /// <summary>Returns the stored networks, peers and endpoints as one message. If an empty object gets this message
    /// by <see cref="Merge"/>, it has the same content.</summary>
    public Assignments ToWhole() => new()
    {
        Whole = true,
        Wireguard = AllInTunnel,
        Networks = { Networks },
        Peers = { Peers },
        ServerPorts = { ServerPorts },
        PutEndpoints = { Endpoints },
    };
}

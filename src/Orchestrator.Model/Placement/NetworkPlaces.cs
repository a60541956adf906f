using System.Globalization;
using Orchestrator.Model.Networks;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>Counts the free addresses of each node in each network, while the scheduler places a batch of
/// replicas.</summary>
internal sealed class NetworkPlaces(ClusterState state)
{
    private const int NamedMost = 3;

    private static readonly Filter s_hasWireGuard =
        new Filter("lacks WireGuard, which all networks use", c => c.Node.Description.WireguardKey.Length > 0);

    private static readonly Filter s_isReachable =
        new Filter($"is outbound-only, which needs `{WorkerPaths.TurnOn}`", c => !c.Node.Description.OutboundOnly);

    private readonly Dictionary<string, Room> _rooms = new(StringComparer.Ordinal);

    public IEnumerable<string> IdsOf(string serviceId, ServiceSpec spec) =>
        state.Services.TryGetValue(serviceId, out var service) ? NetworkNames.IdsOf(service.Stack, spec).Where(state.Networks.ContainsKey) : [];

    public IEnumerable<Filter> FiltersOf(string serviceId, ServiceSpec spec) => IdsOf(serviceId, spec).SelectMany(FiltersOf);

    /// <summary>Returns the reason why no node has a free address, such as "no address: network shop_default is full on
    /// worker-1 (253 of 253), worker-2 (253 of 253)".</summary>
    public Explanation Explain(IReadOnlyList<(Candidate Node, string Network)> full)
    {
        var named = full.Take(NamedMost).GroupBy(f => f.Network, StringComparer.Ordinal)
            .Select(g => $"network {g.Key} is full on {string.Join(", ", g.Select(f => $"{f.Node.Node.Hostname} ({RoomIn(g.Key).Use(f.Node)})"))}");
        var more = full.Count > NamedMost ? string.Create(CultureInfo.InvariantCulture, $" and {full.Count - NamedMost} more") : "";
        return Explanation.NoAddress($"{string.Join("; ", named)}{more}");
    }

    /// <summary>Returns whether one of the networks is divided into shares, which are address ranges that nodes get
    /// when they need them.</summary>
    public bool AnyHasShares(string serviceId, ServiceSpec spec) =>
        IdsOf(serviceId, spec).Any(id => !NetworkRoom.HasRangesForAll(state.Networks[id]));

    public void Place(string serviceId, ServiceSpec spec, Candidate candidate)
    {
        foreach (var id in IdsOf(serviceId, spec))
            RoomIn(id).Place(candidate);
    }

    private IEnumerable<Filter> FiltersOf(string id)
    {
        yield return state.AllInTunnel() ? s_hasWireGuard : s_isReachable;
        if (state.Networks[id].Encrypted)
            yield return new Filter($"lacks WireGuard in its kernel, by which network {id} is encrypted", c => c.Node.Description.WireguardKey.Length > 0);
        if (state.Networks[id].Ipv6Subnet.Length > 0)
            yield return new Filter($"lacks IPv6 in its kernel, which network {id} has", c => c.Node.Description.Ipv6);
        yield return new Filter($"has no address left in network {id}", c => RoomIn(id).HasRoom(c)) { FullNetwork = id };
    }

    private Room RoomIn(string id)
    {
        if (!_rooms.TryGetValue(id, out var room))
            _rooms[id] = room = new(state, state.Networks[id]);
        return room;
    }

    private sealed class Room(ClusterState state, Network network)
    {
        private readonly Subnet _subnet = Subnet.Of(network);
        private readonly Dictionary<string, int> _placed = new(StringComparer.Ordinal);
        private readonly Dictionary<int, int> _shares = network.Shares.CountBy(s => s.NodeNumber).ToDictionary();
        private readonly Dictionary<string, int> _held = new(StringComparer.Ordinal);
        private readonly bool _hasShares = !NetworkRoom.HasRangesForAll(network);
        private readonly HashSet<int> _used = [];
        private int _freeShares = Subnet.Of(network).ShareCount - network.Shares.Count;
        private HashSet<int>? _spareOn;

        public bool HasRoom(Candidate candidate)
        {
            var addresses = AddressesOf(candidate);
            // Each container uses at most one address of the network. If the node has fewer containers than addresses,
            // one is free, and the used addresses need not be counted.
            return candidate.Live < addresses || (addresses > 0 && UsedOn(candidate) < addresses)
                || (MayGainShare(addresses) && SharesLeft > 0);
        }

        /// <summary>Returns how many addresses of the node are in use, such as "253 of 253".</summary>
        public string Use(Candidate candidate) => string.Create(CultureInfo.InvariantCulture, $"{UsedOn(candidate)} of {AddressesOf(candidate)}");

        public void Place(Candidate candidate)
        {
            var id = candidate.Node.Id;
            _placed[id] = _placed.GetValueOrDefault(id) + 1;
            _used.Add(candidate.Node.Number);
            _spareOn?.Remove(candidate.Node.Number);
            if (!_hasShares || UsedOn(candidate) <= AddressesOf(candidate) || SharesLeft == 0)
                return;
            _shares[candidate.Node.Number] = _shares.GetValueOrDefault(candidate.Node.Number) + 1;
            if (_freeShares > 0)
                _freeShares--;
            else
                SpareOn.Remove(SpareOn.First());
        }

        /// <summary>The number of free shares, which are address ranges for nodes. If there are none, it is the number
        /// of nodes that can give back a share because they do not use it.</summary>
        private int SharesLeft => _freeShares > 0 ? _freeShares : network.OnDemand ? SpareOn.Count : 0;

        private HashSet<int> SpareOn => _spareOn ??= [
            .. NetworkRoom.Spare(network, state.Nodes.Values, state.ReplicasOn).Select(s => s.NodeNumber)
                .Except(_used)];

        // Returns whether the node may get another share (a range of addresses) of the network. In a /16, a node has at
        // most one. It gets this one later only if the network gives shares on demand.
        private bool MayGainShare(int addresses) =>
            _hasShares && (addresses == 0 ? network.OnDemand : !_subnet.IsWhole);

        private int AddressesOf(Candidate candidate) =>
            NetworkRoom.AddressesIn(_subnet, _hasShares ? _shares.GetValueOrDefault(candidate.Node.Number) : 1);

        private int UsedOn(Candidate candidate)
        {
            var id = candidate.Node.Id;
            if (!_held.TryGetValue(id, out var held))
                _held[id] = held = NetworkRoom.UsedOn(state.ReplicasOn(id), network);
            return held + _placed.GetValueOrDefault(id) - candidate.Gone.Count(r => NetworkUsers.IsOn(r, network.Id));
        }
    }
}

using System.Collections.Concurrent;
using System.Collections.Immutable;
using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Dispatching;

/// <summary>
/// The parts of the cluster's state that agents need. The sessions with all agents share one view. Each view is
/// computed from the previous one, so only changes cost time. Unchanged parts are the same objects, so a session finds
/// the changes for its node by comparing references.
/// </summary>
public sealed class ClusterView
{
    // The number of recent changes that a view keeps. A session that has missed more of them must compare the endpoints
    // of all services.
    private const int StepsMax = 64;

    private readonly IReadOnlyList<Step> _steps = [];
    private readonly ImmutableDictionary<string, ImmutableDictionary<string, Replica>> _held =
        ImmutableDictionary<string, ImmutableDictionary<string, Replica>>.Empty;

    // Sessions fall behind in groups, so many of them ask the same questions.
    private readonly ConcurrentDictionary<ServiceEndpoint, IReadOnlyList<BackendsChange>?> _differences =
        new(ReferenceEqualityComparer.Instance);
    private readonly ConcurrentDictionary<ulong, IReadOnlyCollection<string>?> _changedSince = [];

    private ClusterView(ClusterState state)
    {
        State = state;
        Networks = [.. state.Networks.Values];
        Peers = [.. state.Nodes.Values.Select(node => PeerOf(state, node))];
        ServerPorts = ServerPortsOf(state);
        Removed = RemovedOf(state);
        Endpoints = EndpointView.Compute(state).ToDictionary(endpoint => endpoint.ServiceId);
        AskedByRoutes = FindAskedByRoutes();
    }

    private ClusterView(ClusterState state, ClusterView before)
    {
        State = state;
        Networks = ReferenceEquals(state.Networks, before.State.Networks) ? before.Networks : [.. state.Networks.Values];
        Peers = ReferenceEquals(state.Nodes, before.State.Nodes) && ReferenceEquals(state.Cluster, before.State.Cluster)
            ? before.Peers : PeersOf(state, before);
        ServerPorts = ReferenceEquals(state.Cluster, before.State.Cluster) ? before.ServerPorts : Keep(before.ServerPorts, ServerPortsOf(state));
        Removed = ReferenceEquals(state.Services, before.State.Services) ? before.Removed : Keep(before.Removed, RemovedOf(state));
        (Endpoints, var changed) = EndpointsOf(state, before);
        _steps = [.. before._steps.TakeLast(StepsMax - 1), new(before.State.Revision, state.Revision, changed)];
        var asked = changed.All(id => DiffersOnlyInBackends(before, id)) ? before.AskedByRoutes : FindAskedByRoutes();
        AskedByRoutes = asked.SetEquals(before.AskedByRoutes) ? before.AskedByRoutes : asked;
    }

    private ClusterView(ClusterView view, ImmutableDictionary<string, ImmutableDictionary<string, Replica>> held)
    {
        (State, Networks, Peers, ServerPorts, Endpoints) = (view.State, view.Networks, view.Peers, view.ServerPorts, view.Endpoints);
        (Removed, _steps, _differences) = (view.Removed, view._steps, view._differences);
        AskedByRoutes = view.AskedByRoutes;
        _held = held;
    }

    public ClusterState State { get; }
    public IReadOnlyList<Network> Networks { get; }
    public IReadOnlyList<Peer> Peers { get; }
    public IReadOnlyList<string> ServerPorts { get; }
    public IReadOnlyDictionary<string, ServiceEndpoint> Endpoints { get; }

    /// <summary>The shared volumes that each node must serve.</summary>
    public ILookup<string, ServedVolume> Served => field ??= SharedVolumeOrders.Of(State);

    /// <summary>Ids of the services that are being removed.</summary>
    public IReadOnlyList<string> Removed { get; }

    /// <summary>Ids of the services without routes that the routes of others ask with <c>forward_auth</c>.</summary>
    internal IReadOnlySet<string> AskedByRoutes { get; }

    /// <summary>
    /// Returns the replicas, by id, that the node must keep running although they are no longer backends. Other nodes
    /// may still send them requests. The state itself may no longer contain them. If nothing has changed, the method
    /// returns the same object as before, so that sessions can compare references.
    /// </summary>
    public ImmutableDictionary<string, Replica> HeldOn(string nodeId) =>
        _held.GetValueOrDefault(nodeId, ImmutableDictionary<string, Replica>.Empty);

    public static ClusterView Of(ClusterState state, ClusterView? before = null, Departures? departures = null)
    {
        var view = before is null ? new ClusterView(state) : new ClusterView(state, before);
        return departures is null ? view : new ClusterView(view, departures.Update(before, view));
    }

    /// <summary>
    /// Returns the services whose endpoints may have changed or disappeared after this revision of the state. Returns
    /// null if the revision is so old that the changes after it are no longer known.
    /// </summary>
    internal IReadOnlyCollection<string>? ChangedSince(ulong revision) =>
        _changedSince.GetOrAdd(revision, FindChanged, _steps);

    /// <summary>Returns whether a new network of this stack lets containers ask for a service on the nodes' network.
    /// </summary>
    internal bool HasHostEndpoints(string stack) => State.Stacks.GetValueOrDefault(stack) is not { } known
        || known.Spec.Services.Any(service => service.NetworkMode == "host");

    /// <summary>Compares an earlier endpoint with that of this view, see <see cref="EndpointDifference.Of"/>.</summary>
    internal IReadOnlyList<BackendsChange>? BackendsChanged(ServiceEndpoint before, ServiceEndpoint now) =>
        _differences.GetOrAdd(before, EndpointDifference.Of, now);

    /// <summary>Returns the address and settings with which other nodes reach this node's containers.</summary>
    internal static Peer PeerOf(ClusterState state, Node node)
    {
        var description = node.Description ?? new NodeDescription();
        return new()
        {
            NodeId = node.Id,
            Address = description.DataAddress.Length > 0 ? description.DataAddress : description.Address,
            Number = node.Number,
            Mtu = description.DataMtu,
            DataPort = description.DataPort,
            OwnAddresses = { description.OwnAddresses },
            WireguardKey = description.WireguardKey,
            OutboundOnly = description.OutboundOnly,
            Hostname = node.Hostname,
            RelaysLast = state.AllInTunnel() && WorkerPaths.RelaysLast(state.Cluster, node),
            // Other nodes send no more traffic to a lost node. A node that only lost its connection to the servers may
            // still answer, so it does not count as lost.
            Lost = node is { Status: NodeStatus.NodeDown, CutOff: false },
        };
    }

    private HashSet<string> FindAskedByRoutes() =>
        [.. AuthServices.WithRouted(Endpoints.Values).Where(e => e.Http.Count == 0).Select(e => e.ServiceId)];

    private bool DiffersOnlyInBackends(ClusterView before, string serviceId) =>
        before.Endpoints.TryGetValue(serviceId, out var old) && Endpoints.TryGetValue(serviceId, out var now)
        && BackendsChanged(old, now) is not null;

    /// <summary>Reuses the objects of all peers that did not change, because sessions find the changed ones by
    /// comparing references.</summary>
    private static IReadOnlyList<Peer> PeersOf(ClusterState state, ClusterView before)
    {
        var known = before.Peers.ToDictionary(p => p.NodeId, StringComparer.Ordinal);
        bool IsSame(Node node) => ReferenceEquals(before.State.Nodes.GetValueOrDefault(node.Id), node)
            && ReferenceEquals(state.Cluster, before.State.Cluster);
        Peer Of(Node node) =>
            known.TryGetValue(node.Id, out var peer) && (IsSame(node) || peer.Equals(PeerOf(state, node)))
                ? peer : PeerOf(state, node);
        var now = state.Nodes.Values.Select(Of).ToArray();
        return now.SequenceEqual(before.Peers, ReferenceEqualityComparer.Instance) ? before.Peers : now;
    }

    private static IReadOnlyCollection<string>? FindChanged(ulong since, IReadOnlyList<Step> steps) =>
        steps.Count > 0 && steps[0].From <= since
            ? [.. steps.Where(step => step.To > since).SelectMany(step => step.Changed).Distinct()] : null;

    private static string[] ServerPortsOf(ClusterState state) =>
        [.. (state.Cluster?.Servers ?? []).SelectMany(s => new[] { s.ApiAddress, s.RaftAddress }).Where(a => a.Length > 0)];

    private static string[] RemovedOf(ClusterState state) => [.. state.Services.Values.Where(s => s.Removing).Select(s => s.Id)];

    private static IReadOnlyList<T> Keep<T>(IReadOnlyList<T> before, IReadOnlyList<T> now) => before.SequenceEqual(now) ? before : now;

    private static (IReadOnlyDictionary<string, ServiceEndpoint> All, IReadOnlyList<string> Changed) EndpointsOf(ClusterState state, ClusterView before)
    {
        if (ReferenceEquals(state.Services, before.State.Services) && ReferenceEquals(state.Replicas, before.State.Replicas) && ReferenceEquals(state.Nodes, before.State.Nodes))
            return (before.Endpoints, []);
        var (all, changed, turned) =
            (new Dictionary<string, ServiceEndpoint>(state.Services.Count), new List<string>(),
                OnChangedNodes(before.State, state));
        foreach (var (id, service) in state.Services)
        {
            var known = before.Endpoints.GetValueOrDefault(id);
            var now = IsSame(before.State, state, service) && !turned.Contains(id) ? known : EndpointView.Compute(state, service);
            now = Equals(known, now) ? known : now;
            if (now is not null)
                all[id] = now;
            if (!ReferenceEquals(known, now))
                changed.Add(id);
        }
        changed.AddRange(before.Endpoints.Keys.Where(id => !state.Services.ContainsKey(id)));
        return (all, changed);
    }

    private static bool IsSame(ClusterState before, ClusterState now, Service service) =>
        ReferenceEquals(before.Services.GetValueOrDefault(service.Id), service)
        && EndpointView.CallersOf(now, service).Append(service.Id).All(id => ReferenceEquals(before.ReplicasOf(id), now.ReplicasOf(id)));

    /// <summary>
    /// Returns the services that have replicas on nodes that were lost, came back, or have a new weight or address. The
    /// endpoints of these services have changed.
    /// </summary>
    private static HashSet<string> OnChangedNodes(ClusterState before, ClusterState now) =>
        ReferenceEquals(before.Nodes, now.Nodes)
            ? []
            : [.. now.Nodes.Keys.Union(before.Nodes.Keys).Where(id => Standing(before, id) != Standing(now, id)).SelectMany(id => now.ReplicasOn(id).All.Values).Select(r => r.ServiceId)];

    private static (bool IsUp, bool IsSilent, int Weight, string? Address) Standing(
        ClusterState state, string nodeId) =>
        state.Nodes.GetValueOrDefault(nodeId) is { Status: not NodeStatus.NodeDown } node
            ? (true, node.IsSilent(), NodeWeight.Of(node), node.Description?.Address) : default;

    private sealed record Step(ulong From, ulong To, IReadOnlyList<string> Changed);
}

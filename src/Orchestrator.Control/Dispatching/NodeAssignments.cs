using System.Collections.Immutable;
using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Images;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Templating;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Dispatching;

/// <summary>
/// Remembers what the leader has sent to an agent, and finds the changes that a newer state has for it. Only one call
/// may run at a time.
/// </summary>
/// <param name="nodeId">The agent's node.</param>
/// <param name="running">The replicas that ran on the node when the session began.</param>
public sealed class NodeAssignments(string nodeId, IEnumerable<string>? running = null)
{
    private readonly HashSet<string> _running = new(running ?? [], StringComparer.Ordinal);
    private readonly Dictionary<string, SentReplica> _replicas = [];
    private readonly HashSet<string> _unclaimed = new(StringComparer.Ordinal);
    private NodeEndpoints _endpoints = new NodeEndpoints(nodeId);
    private ulong _revision;
    private bool _allInTunnel;
    private NodeReplicas? _seen;
    private ImmutableDictionary<string, Replica> _held = ImmutableDictionary<string, Replica>.Empty;
    private IReadOnlyList<string> _removed = [];
    private IReadOnlyList<Network>? _networks;
    private IReadOnlyList<Peer>? _peers;
    private IReadOnlyList<string>? _serverPorts;
    private ImmutableSortedDictionary<string, Replica>? _preparing;
    private NodeManifests? _manifests;
    private List<ServedVolume> _served = [];
    private Dictionary<string, ulong> _manifestRevisions = [];

    public Assignments Whole(ClusterView view)
    {
        _replicas.Clear();
        _endpoints = new NodeEndpoints(nodeId);
        _unclaimed.Clear();
        (_seen, _networks, _peers, _serverPorts, _preparing, _revision) = (null, null, null, null, null, 0);
        (_manifests, _allInTunnel, _served) = (null, false, []);
        var whole = Collect(view);
        whole.Whole = true;
        return whole;
    }

    /// <summary>
    /// Returns the changes for the agent, or null if there are none for its node. A view that is older than the last
    /// one is ignored, because it would undo newer changes. This can happen while an agent registers.
    /// </summary>
    public Assignments? Difference(ClusterView view)
    {
        if (view.State.Revision < _revision)
            return null;
        var difference = Collect(view);
        return difference.Put.Count + difference.Remove.Count + difference.PutEndpoints.Count + difference.RemoveEndpoints.Count + difference.ChangeBackends.Count > 0
            || difference.NetworksSet || difference.PeersSet || difference.ServerPortsSet || difference.PullsSet
            || difference.KeptManifestsSet || difference.HasWireguard || difference.ServedSet
            || difference.PutNetworks.Count + difference.RemoveNetworks.Count + difference.PutPeers.Count
                + difference.RemovePeers.Count > 0
            ? difference : null;
    }

    /// <summary>Returns whether the node was removed from the cluster while its agent was connected. The agent must
    /// then register the node again.</summary>
    public bool IsRemoved(ClusterView view) => view.State.Revision >= _revision && !view.State.Nodes.ContainsKey(nodeId);

    private Assignments Collect(ClusterView view)
    {
        _revision = view.State.Revision;
        var difference = new Assignments { Revision = _revision };
        CollectReplicas(difference, view);
        CollectUnclaimed(difference, view.State);
        CollectPulls(difference, view.State);
        CollectServed(difference, view.Served[nodeId]);
        CollectManifests(difference, view.State.Registry);
        CollectNetworks(difference, view.Networks);
        CollectPeers(difference, view.Peers);
        CollectServerPorts(difference, view.ServerPorts);
        if (_allInTunnel != view.State.AllInTunnel())
            difference.Wireguard = _allInTunnel = view.State.AllInTunnel();
        _endpoints.Collect(difference, view);
        return difference;
    }

    private void CollectReplicas(Assignments difference, ClusterView view)
    {
        var (state, held, replicas) = (view.State, view.HeldOn(nodeId), view.State.ReplicasOn(nodeId));
        if (ReferenceEquals(replicas, _seen) && ReferenceEquals(held, _held) && ReferenceEquals(view.Removed, _removed))
            return;
        (_seen, _held, _removed) = (replicas, held, view.Removed);
        var goingOn = held.Values.Where(r => !replicas.All.ContainsKey(r.Id) && !r.Spec.IsFenced()
            && RunsHere(r.Id)).ToList();
        foreach (var replica in replicas.All.Values.Concat(goingOn))
        {
            var now = new SentReplica(
                DesiredOf(replica), IsRemoved(state, replica), IsGivenUp(replica), replica.Spec.Egress,
                replica.Spec.DemandedEgress, replica.Spec.HasLease);
            if (_replicas.TryGetValue(replica.Id, out var told) && told == now)
                continue;
            _replicas[replica.Id] = now;
            difference.Put.Add(AssignmentOf(state, replica));
        }
        // An ended replica stays assigned until its record is removed, because the agent keeps its logs until then.
        difference.Remove.AddRange(_replicas.Keys.Where(id => !replicas.All.ContainsKey(id)
            && !goingOn.Exists(r => r.Id == id)).ToList());
        foreach (var id in difference.Remove)
            _replicas.Remove(id);
    }

    // After a restore from a backup, a node may run replicas whose service is unknown to the cluster. They stay
    // assigned to the node until a user applies their stack again or removes it.
    private void CollectUnclaimed(Assignments difference, ClusterState state)
    {
        var unclaimed = state.Nodes.GetValueOrDefault(nodeId)?.Unclaimed ?? [];
        if (unclaimed.Count + _unclaimed.Count == 0)
            return;
        difference.Put.AddRange(unclaimed.Where(u => _unclaimed.Add(u.ReplicaId)).Select(AssignmentOf));
        var gone = _unclaimed.Except(unclaimed.Select(u => u.ReplicaId)).ToList();
        _unclaimed.ExceptWith(gone);
        difference.Remove.AddRange(gone.Where(id => !_replicas.ContainsKey(id)));
    }

    private void CollectPulls(Assignments difference, ClusterState state)
    {
        var preparing = state.ReplicasOn(nodeId).Preparing;
        if (ReferenceEquals(preparing, _preparing))
            return;
        var pulls = preparing.Values.Select(r => PullOf(state, r)).ToList();
        // The agent gets its list of images to pull only if that list has changed, and not for other changes of the
        // replicas.
        var isKnown = _preparing?.Values.Select(r => PullOf(state, r)).SequenceEqual(pulls) == true;
        _preparing = preparing;
        if (isKnown)
            return;
        difference.PullsSet = true;
        difference.Pulls.AddRange(pulls);
    }

    private void CollectServed(Assignments difference, IEnumerable<ServedVolume> served)
    {
        if (served.SequenceEqual(_served))
            return;
        difference.ServedSet = true;
        difference.Served.AddRange(_served = [.. served]);
    }

    private void CollectManifests(Assignments difference, RegistryRecords registry)
    {
        var (before, now) = (_manifests, registry.On(nodeId));
        _manifests = now;
        if (ReferenceEquals(now, before))
            return;
        // A manifest never changes, so the agent is told again only about other digests and new requests.
        var revisions = now.Repositories.Keys.ToDictionary(d => d, d => KeptManifests.RevisionOf(registry, nodeId, d));
        if (before is not null && revisions.Count == _manifestRevisions.Count
            && revisions.All(r => _manifestRevisions.TryGetValue(r.Key, out var told) && told >= r.Value))
            return;
        _manifestRevisions = revisions;
        difference.KeptManifestsSet = true;
        difference.KeptManifests.AddRange(KeptManifests.Of(registry, nodeId));
    }

    private static ImagePull PullOf(ClusterState state, Replica replica) => new()
    {
        ReplicaId = replica.Id,
        Image = replica.Spec.Container.Image,
        ImageDigest = replica.Spec.Container.ImageDigest,
        PullPolicy = replica.Spec.Container.PullPolicy,
        Revision = replica.Preparation.Revision,
        ImageIsMade = MadeImages.Has(state, replica.Spec.Container.ImageDigest),
        Isolation = replica.Spec.Container.Isolation,
        User = replica.Spec.Container.User,
        GroupAdd = { replica.Spec.Container.GroupAdd },
        HostPaths = { replica.Spec.Container.HostPaths() },
    };

    private void CollectNetworks(Assignments difference, IReadOnlyList<Network> networks)
    {
        if (ReferenceEquals(networks, _networks))
            return;
        var before = _networks;
        _networks = networks;
        if (before is not null)
        {
            var changes = ListChanges.Between(before, networks, n => n.Id);
            difference.PutNetworks.AddRange(changes.Put);
            difference.RemoveNetworks.AddRange(changes.Removed);
            return;
        }
        difference.NetworksSet = true;
        difference.Networks.AddRange(networks);
    }

    private void CollectPeers(Assignments difference, IReadOnlyList<Peer> peers)
    {
        if (ReferenceEquals(peers, _peers))
            return;
        var before = _peers;
        _peers = peers;
        if (before is not null)
        {
            var changes = ListChanges.Between(before, peers, p => p.NodeId);
            difference.PutPeers.AddRange(changes.Put.Where(peer => peer.NodeId != nodeId));
            difference.RemovePeers.AddRange(changes.Removed);
            return;
        }
        difference.PeersSet = true;
        difference.Peers.AddRange(peers.Where(peer => peer.NodeId != nodeId));
    }

    private void CollectServerPorts(Assignments difference, IReadOnlyList<string> ports)
    {
        if (ReferenceEquals(ports, _serverPorts))
            return;
        _serverPorts = ports;
        difference.ServerPortsSet = true;
        difference.ServerPorts.AddRange(ports);
    }

    private DesiredState DesiredOf(Replica replica)
    {
        if (HasOutdatedMount(replica))
            return DesiredState.DesiredShutdown;
        // The order to stop could still reach a node that was only paused, and the replica could then not return.
        if (replica.LostAs is not null && RunsHere(replica.Id))
            return DesiredState.DesiredRunning;
        if (_held.ContainsKey(replica.Id) && (replica.IsLive() || MayGoOn(replica)))
            return DesiredState.DesiredRunning;
        return replica.IsLive() ? replica.Desired : DesiredState.DesiredShutdown;
    }

    // This node was lost, so the cluster has replaced the replica. But the node is back, and the replica still runs. It
    // may keep running until other nodes send it no more requests. A replica with a stable identity must stop at once,
    // because it must never run twice.
    private bool MayGoOn(Replica replica) =>
        replica.State() == ReplicaState.Orphaned && !replica.Spec.IsFenced() && RunsHere(replica.Id);

    private bool RunsHere(string id) =>
        _replicas.TryGetValue(id, out var told) ? told.Desired == DesiredState.DesiredRunning : _running.Contains(id);

    private static bool IsGivenUp(Replica replica) =>
        (replica.State() == ReplicaState.Orphaned && replica.Spec.IsFenced()) || HasOutdatedMount(replica);

    private static bool HasOutdatedMount(Replica replica) =>
        replica.SharedVolumes.Count > 0 && replica.SharedVolumes.Any(client => client.IsOutdated);

    private static bool IsRemoved(ClusterState state, Replica replica) =>
        state.Services.GetValueOrDefault(replica.ServiceId) is not { Removing: false };

    // An edit of x-orc-drain replaces no replica, so the order to stop brings the new time.
    private static ServiceSpec SpecOf(ClusterState state, Replica replica)
    {
        var source = replica.Desired == DesiredState.DesiredShutdown ? state.DrainSpecOf(replica) : replica.Spec;
        return source.DrainOf() == replica.Spec.DrainOf() ? replica.Spec
            : replica.Spec.Clone().SetDrain(source.DrainOf());
    }

    private Assignment AssignmentOf(ClusterState state, Replica replica) => new()
    {
        ReplicaId = replica.Id,
        Stack = replica.Stack,
        Service = replica.Service,
        ServiceId = replica.ServiceId,
        Slot = replica.Slot,
        Desired = DesiredOf(replica),
        Spec = SpecTemplates.Fill(StableIdentity.SpecOf(SpecOf(state, replica), replica.Slot), ValuesOf(state, replica))
            .WithHostname(replica.SlotHostname),
        Gpus = { replica.Gpus },
        SharedVolumes = { SharedVolumeOrders.MountsOf(state, replica) },
        ServiceRemoved = IsRemoved(state, replica),
        GivenUp = IsGivenUp(replica),
        ImageIsMade = MadeImages.Has(state, replica.Spec.Container?.ImageDigest ?? ""),
        ReadinessMs = replica.Observed?.ReadinessMs ?? 0,
        FoundVolumes = { VolumeNames.FoundBy(state, replica).ToDictionary(StringComparer.Ordinal) },
        Identities = { NodeDataOrders.IdentitiesOf(state, replica) },
        SharedPaths = { VolumeNames.SharedBy(state, replica) },
        SupersededVolumes = { SupersededCopies.Of(state, replica) },
        AwaitedPorts = { AwaitedPorts.Of(state, replica) },
        PortsMayDiffer = AwaitedPorts.MayDiffer(state, replica),
        AwaitsClient = state.Services.GetValueOrDefault(replica.ServiceId)?.Run?.Attached == true,
        ProjectHome = state.Stacks.GetValueOrDefault(replica.Stack)?.Project?.Home ?? "",
        Ending = replica.Desired == DesiredState.DesiredShutdown
            ? Endings.Of(state.Services.GetValueOrDefault(replica.ServiceId), replica) : null,
        FilesOf = Endings.FindGiver(state, replica) is { } giver && giver.NodeId == nodeId ? giver.Id : "",
    };

    private Assignment AssignmentOf(FoundReplica held) => new()
    {
        ReplicaId = held.ReplicaId,
        Stack = held.Stack,
        Service = held.Service,
        ServiceId = held.ServiceId,
        Slot = held.Slot,
        Desired = DesiredState.DesiredRunning,
        Spec = held.Spec,
        // The backup may have the service under an earlier name, whose replica must not write beside this one.
        ServiceRemoved = true,
    };

    private static TemplateValues ValuesOf(ClusterState state, Replica replica) =>
        new(replica.Stack, replica.Service, replica.Spec, replica.Slot, replica.Id,
            state.Nodes.GetValueOrDefault(replica.NodeId));

    /// <summary>The parts of an assignment that can change.</summary>
    private readonly record struct SentReplica(
        DesiredState Desired, bool ServiceRemoved, bool GivenUp, EgressList? Egress, EgressList? DemandedEgress,
        bool HasLease);
}

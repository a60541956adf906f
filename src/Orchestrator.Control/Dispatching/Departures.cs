using System.Collections.Immutable;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Dispatching;

/// <summary>
/// Delays the stop of replicas that are no longer backends of their service. They keep running until every node has
/// confirmed that it sends them no new requests. Otherwise these requests would fail. Only one call may run at a time.
/// </summary>
public sealed class Departures(TimeProvider time)
{
    /// <summary>
    /// The longest time to wait for the confirmations of all nodes. Without a limit, a node that cannot change its
    /// firewall rules would keep replicas on other nodes running for ever.
    /// </summary>
    internal static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(3);

    private readonly Dictionary<string, Departure> _leaving = new(StringComparer.Ordinal);

    // Replicas that are no longer backends, but must keep running because nodes may still send them requests. They are
    // grouped by node, so that a session finds those of its node by one lookup.
    private ImmutableDictionary<string, ImmutableDictionary<string, Replica>> _held =
        ImmutableDictionary.Create<string, ImmutableDictionary<string, Replica>>(StringComparer.Ordinal);

    /// <summary>Finds the replicas that are backends in the older view, but not in the newer one.</summary>
    /// <param name="before">The older view, or null if this server has just become the leader. Then it does not know
    /// which backends the nodes use, so it keeps all running replicas for now.</param>
    /// <param name="now">The newer view.</param>
    /// <returns>The replicas that must keep running for now, by node and id. They may be missing in the newer
    /// state.</returns>
    public ImmutableDictionary<string, ImmutableDictionary<string,
        Replica>> Update(ClusterView? before, ClusterView now)
    {
        if (before is null)
            Hold(now.State.Replicas.Values.ExceptBy(now.Endpoints.Values.SelectMany(Backends), r => r.Id), now.State.Revision);
        else if (!ReferenceEquals(before.Endpoints, now.Endpoints))
            Hold(Gone(before, now).Select(id => now.State.Replicas.GetValueOrDefault(id)
                ?? before.State.Replicas.GetValueOrDefault(id)).OfType<Replica>(), now.State.Revision);
        return _held;
    }

    /// <summary>
    /// The replicas that the last call of <see cref="Release"/> allowed to stop because the time limit was over. Some
    /// node may still send them requests.
    /// </summary>
    public IReadOnlyList<string> Unconfirmed { get; private set; } = [];

    public bool IsEmpty => _leaving.Count == 0;

    /// <summary>Allows replicas to stop if no node sends them requests any more.</summary>
    /// <param name="state">The newest state.</param>
    /// <param name="confirmed">Returns the newest revision whose endpoints a node has applied, or 0 if the node has no
    /// session.</param>
    /// <returns>True if one of the replicas has only waited for this, so that its node must be told to stop
    /// it.</returns>
    public bool Release(ClusterState state, Func<string, ulong> confirmed)
    {
        var unconfirmed = new List<string>();
        Unconfirmed = unconfirmed;
        if (_leaving.Count == 0)
            return false;
        var everywhere = Confirmations.Everywhere(state, confirmed);
        var stops = false;
        foreach (var (id, departure) in _leaving.ToList())
        {
            var replica = state.Replicas.GetValueOrDefault(id);
            if (departure.Revision > everywhere && time.GetElapsedTime(departure.Since) < LongestWait
                && MayRun(state, replica, departure))
                continue;
            Forget(id, departure.Replica.NodeId);
            if (replica is not null && !IsToStop(replica))
                continue;
            stops = true;
            if (departure.Revision > everywhere)
                unconfirmed.Add(id);
        }
        return stops;
    }

    // Records replicas that are no longer backends, even if nobody has asked them to stop yet. They may be asked soon,
    // while some nodes still send them requests.
    private void Hold(IEnumerable<Replica> replicas, ulong revision)
    {
        foreach (var replica in replicas.Where(MayRun))
        {
            _leaving[replica.Id] = new(replica, revision, time.GetTimestamp());
            var there = _held.GetValueOrDefault(replica.NodeId, ImmutableDictionary<string, Replica>.Empty);
            _held = _held.SetItem(replica.NodeId, there.SetItem(replica.Id, replica));
        }
    }

    private void Forget(string id, string nodeId)
    {
        _leaving.Remove(id);
        var rest = _held[nodeId].Remove(id);
        _held = rest.IsEmpty ? _held.Remove(nodeId) : _held.SetItem(nodeId, rest);
    }

    // Returns whether the replica may still run. Even a replica without a record may run. If its node was lost, the
    // cluster may have replaced it and removed its record, but its container still runs when the node comes back.
    private static bool MayRun(ClusterState state, Replica? replica, Departure departure) =>
        replica is not null
            ? MayRun(replica)
            : !departure.Replica.Spec.IsFenced()
                && state.Services.GetValueOrDefault(departure.Replica.ServiceId) is { Removing: false };

    // A replica gets the state Orphaned when its node is lost. It may still run there, and the node may come back at
    // any time.
    private static bool MayRun(Replica replica) => replica.State() is ReplicaState.Running or ReplicaState.Orphaned;

    private static bool IsToStop(Replica replica) => MayRun(replica) && replica.Desired == DesiredState.DesiredShutdown;

    // Returns the ids of replicas that are no longer backends. Services that are being removed are left out, because
    // nobody expects answers from them.
    private static IEnumerable<string> Gone(ClusterView before, ClusterView now) =>
        from id in now.ChangedSince(before.State.Revision) ?? [.. now.Endpoints.Keys]
        let old = before.Endpoints.GetValueOrDefault(id)
        let current = now.Endpoints.GetValueOrDefault(id)
        where old is not null && current is not null
        from replica in Backends(old).Except(Backends(current))
        select replica;

    private static IEnumerable<string> Backends(ServiceEndpoint endpoint) => endpoint.Networks.SelectMany(n => n.Backends).Select(b => b.ReplicaId);

    /// <param name="Replica">The replica as it was when it stopped being a backend.</param>
    /// <param name="Revision">The first revision of the state in which it is no backend.</param>
    /// <param name="Since">The time at which it stopped being a backend.</param>
    private sealed record Departure(Replica Replica, ulong Revision, long Since);
}

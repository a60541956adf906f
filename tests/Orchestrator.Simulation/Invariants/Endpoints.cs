using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Agents;
using Orchestrator.Simulation.Faults;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A service's endpoints are its serving replicas. A well connected agent has endpoints that are a few seconds
/// old at most, and no dead replica stays an endpoint for long.</summary>
internal sealed class Endpoints(SimulatedCluster cluster) : Invariant(cluster)
{
    private const long LagMs = 4000, DeadMs = 12_000, BusyMs = 8000;

    // A restart waits for a hanging disk. The node is broken after the first half of this time, and is disconnected
    // after the second.
    private const long HangMs = 60_000;

    private readonly Dictionary<string, long> _lastBackendMs = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _deadSinceMs = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _lastHangMs = new Dictionary<string, long>(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _busySinceMs = new(StringComparer.Ordinal);

    // A user may apply a stack again while the replicas of the removed one still stop.
    private readonly HashSet<string> _stoppedByRemoval = new(StringComparer.Ordinal);

    public override void Applied(ClusterState before, LogEntry entry)
    {
        foreach (var replica in ChangedReplicas.Replicas(entry.Change, entry.State)
            .Concat(NewlyWithTraffic(before, entry))
            .Concat(OnReturnedNodes(entry)).Concat(OnSilentNodes(entry.State))
            .Concat(entry.State.ReplicasOf($"{ReleaseStory.Stack}/web").All))
            if (Oracle.IsBackend(entry.State, replica))
                _lastBackendMs[replica.Id] = Cluster.Time.NowMs;
        _stoppedByRemoval.UnionWith(entry.Change.Operations.Select(o => o.SetDesired?.ReplicaId).OfType<string>()
            .Where(id => entry.State.Replicas.GetValueOrDefault(id) is { } replica
                && IsRemoved(entry.State, replica.ServiceId)));
    }

    // A rollout can give traffic to replicas that the change does not name. They may end before the next call of Look.
    private static IEnumerable<Replica> NewlyWithTraffic(ClusterState before, LogEntry entry) =>
        entry.Change.Operations.Select(o => o.SetRollout?.ServiceId ?? o.SteerRollout?.ServiceId)
        .OfType<string>().Distinct().Where(id =>
            before.Services.GetValueOrDefault(id)?.Rollout?.WithoutTraffic.Count > 0)
            .SelectMany(id => entry.State.ReplicasOf(id).All);

    // They are backends from the end of the last other replica to the start of its successor, which may be a moment.
    private static IEnumerable<Replica> OnSilentNodes(ClusterState state) =>
        state.Nodes.Values.Where(node => node.SilentSinceMs > 0).SelectMany(n => state.ReplicasOn(n.Id).All.Values);

    // The replicas of a returning node are backends again, until its agent or the reconciler stops them.
    private static IEnumerable<Replica> OnReturnedNodes(LogEntry entry) =>
        entry.Change.Operations.Select(o => o.SetNodeStatus?.NodeId).OfType<string>()
            .SelectMany(id => entry.State.ReplicasOn(id).All.Values);

    /// <summary>Checks that no other well connected node still sends requests to the replica.</summary>
    public override void Stopping(SimulatedAgent agent, Assignment replica)
    {
        // Replicas of a removed service need not wait for other nodes, and those with a stable identity must not wait.
        if (IsRemoved(Cluster.Log.Newest, replica.ServiceId) || _stoppedByRemoval.Contains(replica.ReplicaId)
            || replica.Spec.IsFenced())
            return;
        foreach (var other in Cluster.Agents.Where(a => a != agent && IsWellConnected(a)))
            if (Told(other).Contains(replica.ReplicaId))
                throw Violation($"{agent.NodeId} stops {replica.ReplicaId}, to which {other.NodeId} still sends");
    }

    private static bool IsRemoved(ClusterState state, string serviceId) =>
        state.Services.GetValueOrDefault(serviceId) is not { Removing: false };

    public override void Check()
    {
        var (state, now) = (Cluster.Log.Newest, Cluster.Time.NowMs);
        var backends = state.Replicas.Values.Where(r => Oracle.IsBackend(state, r)).ToList();
        foreach (var backend in backends)
            _lastBackendMs[backend.Id] = now;
        foreach (var since in new[] { _deadSinceMs, _busySinceMs })
            foreach (var id in since.Keys.Except(backends.Select(b => b.Id)).ToList())
                since.Remove(id);
        foreach (var backend in backends)
        {
            CheckAlive(backend, now);
            CheckReady(backend, now);
        }
        foreach (var agent in Cluster.Agents.Where(IsWellConnected))
            CheckTold(agent, now);
    }

    public override IEnumerable<string> Unsettled()
    {
        var state = Cluster.Log.Newest;
        var backends = state.Replicas.Values.Where(r => Oracle.IsBackend(state, r)).Select(r => r.Id).Order(StringComparer.Ordinal).ToList();
        foreach (var agent in Cluster.Agents)
            if (!Told(agent).Order(StringComparer.Ordinal).SequenceEqual(backends))
                yield return $"{agent.NodeId} has the backends {string.Join(' ', Told(agent))}, there are {string.Join(' ', backends)}";
    }

    private static IEnumerable<string> Told(SimulatedAgent agent) =>
        agent.Plane.Endpoints.SelectMany(e => e.Networks).SelectMany(n => n.Backends).Select(b => b.ReplicaId);

    private void CheckTold(SimulatedAgent agent, long now)
    {
        foreach (var id in Told(agent))
            if (!_lastBackendMs.TryGetValue(id, out var last))
                throw Violation($"{agent.NodeId} sends to {id}, which never was a backend");
            else if (now - last > LagMs)
                throw Violation($"{agent.NodeId} still sends to {id}, which is no backend since {now - last} ms");
    }

    private void CheckAlive(Replica backend, long now)
    {
        var machine = Cluster.Machine(backend.NodeId)!;
        if (machine.IsOn && machine.Containers.GetValueOrDefault(backend.Id) is { State: ContainerState.Running })
        {
            _deadSinceMs.Remove(backend.Id);
            return;
        }
        var since = _deadSinceMs[backend.Id] = _deadSinceMs.GetValueOrDefault(backend.Id, now);
        // The last backends of a service stay until their node is down, which takes longest if others reach it.
        var limitMs = Cluster.Log.Newest.Nodes[backend.NodeId].IsSilent() ? DeadMs + 3 * Cluster.Limits.DownMs : DeadMs;
        if (machine.Ailment?.Kind == AilmentKind.HangingDisk)
            _lastHangMs[machine.Name] = now;
        limitMs += Math.Clamp(_lastHangMs.GetValueOrDefault(machine.Name) - since, 0, HangMs);
        if (now - since > limitMs && IsQuiet(limitMs))
            throw Violation($"{backend.Id} on {backend.NodeId} is dead for {now - since} ms and still a backend");
    }

    /// <summary>Checks that a replica loses its traffic soon after it has become busy, if its agent can report
    /// that.</summary>
    private void CheckReady(Replica backend, long now)
    {
        var machine = Cluster.Machine(backend.NodeId)!;
        if (backend.Spec.Container.Probes?.Readiness is null || machine.Containers.GetValueOrDefault(backend.Id) is not { IsBusy: true }
            || machine.Agent is not { } agent || !IsWellConnected(agent))
        {
            _busySinceMs.Remove(backend.Id);
            return;
        }
        var since = _busySinceMs[backend.Id] = _busySinceMs.GetValueOrDefault(backend.Id, now);
        if (now - since > BusyMs)
            throw Violation($"{backend.Id} on {backend.NodeId} is not ready for {now - since} ms and still a backend");
    }

    private bool IsWellConnected(SimulatedAgent agent) =>
        !agent.IsPaused && agent.Machine.SlowMs == 0 && agent.ConnectedSinceMs is { } since && IsQuiet(LagMs)
        && Cluster.Time.NowMs - Math.Max(since, Math.Max(agent.ResumedMs, agent.Machine.SlowChangedMs)) > LagMs;

    /// <summary>Returns whether the servers and the network have worked without a failure for this long.</summary>
    private bool IsQuiet(long forMs) =>
        Cluster.Log.SteadySinceMs is { } steady && Cluster.Time.NowMs - Math.Max(steady, Cluster.Network.ChangedMs) > forMs && Cluster.Network.IsWhole;
}

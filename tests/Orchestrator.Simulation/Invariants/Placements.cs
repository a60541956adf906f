using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>The replicas of a node never need more than it has, and replicas are placed only on nodes that may run
/// them.</summary>
internal sealed class Placements(SimulatedCluster cluster) : Invariant(cluster)
{
    public override void Applied(ClusterState before, LogEntry entry)
    {
        foreach (var nodeId in ChangedReplicas.Replicas(entry.Change, entry.State).Select(r => r.NodeId)
            .Where(id => id.Length > 0).Distinct().ToList())
            if (entry.State.Nodes.TryGetValue(nodeId, out var node))
                CheckNode(entry.State, node);
    }

    /// <summary>Checks the decision on the state that it was based on, because the node may be gone when it is
    /// applied.</summary>
    public override void Reconciled(ClusterState state, long nowMs, ReconcileResult result)
    {
        foreach (var operation in result.Operations)
            if ((operation.AssignReplica?.NodeId ?? operation.CreateReplica?.NodeId) is { Length: > 0 } nodeId)
                CheckChoice(
                    state, nodeId, operation.CreateReplica ?? state.Replicas[operation.AssignReplica!.ReplicaId],
                    result);
    }

    private void CheckNode(ClusterState state, Node node)
    {
        var live = state.ReplicasOn(node.Id).All.Values.Where(r => r.IsLive()).ToList();
        var (cpus, memory) = (live.Sum(r => r.Spec.Reservations?.NanoCpus ?? 0), live.Sum(r => r.Spec.Reservations?.MemoryBytes ?? 0));
        if (cpus > node.Description.NanoCpus || memory > node.Description.MemoryBytes)
            throw Violation($"{node.Id} has {Amount.Cpus(node.Description.NanoCpus)} {Amount.Bytes(node.Description.MemoryBytes)}, "
                + $"given away are {Amount.Cpus(cpus)} {Amount.Bytes(memory)}");
        var ports = live.SelectMany(r => r.Spec.Ports.Where(p => p.Mode == PortMode.Host)).Select(p => p.Published).ToList();
        if (ports.Distinct().Count() < ports.Count)
            throw Violation($"{node.Id} has one port of the machine given away twice");
    }

    private void CheckChoice(ClusterState state, string nodeId, Replica replica, ReconcileResult result)
    {
        var serviceId = replica.ServiceId;
        // A job's run that begins in the same decision is not in the state yet. Its id is that of the job and a number:
        // "shop/job@3".
        var (node, service) = (state.Nodes[nodeId], state.Services.GetValueOrDefault(serviceId) ?? state.Services[serviceId.Split('@')[0]]);
        var isRolledBack = result.Operations.Any(o => o.SetRollout is { RollsBack: true } back && back.ServiceId == serviceId);
        var spec = isRolledBack ? service.History.Last(v => v.Good).Spec : service.Spec;
        var awaitsStandby = spec.HasStandby()
            && state.Volumes.Values.SelectMany(v => v.Copies).Any(c => c.NodeId == nodeId && c.Standby is not null);
        var awaitsData = node.MovesVolumes && spec.Mode != ServiceMode.Global
            && state.Volumes.Values.Any(volume => volume.On(nodeId) is { Filled: true, LeftBehind: false })
            && spec.Container.Mounts.Count + spec.Container.UnnamedVolumes.Count > 0;
        if (node.Status != NodeStatus.NodeReady
            || (node.Availability != Availability.Active && !awaitsStandby && !awaitsData))
            throw Violation($"{serviceId} is placed on {nodeId}, which is {node.Status} and {node.Availability}");
        if (node.PlannedStop == PlannedStop.StopMachine)
            throw Violation($"{serviceId} is placed on {nodeId}, which shuts down");
        if (!Oracle.Allows(spec, node) && !Oracle.KeepsPlace(state, service, replica.SpecRevision, node))
            throw Violation($"{serviceId} is placed on {nodeId} against {string.Join(' ', spec.Constraints)}");
    }
}

using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Networks;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Dispatching;

/// <summary>Converts the registration of an agent to operations on the state.</summary>
internal static class Registration
{
    // The registration of a machine with very many replicas is too large for one change, so it is split into parts. A
    // report about a replica is smaller than ten kilobytes, so a part with this many reports always fits.
    private const int PartBytes = ReplicatedStore.ChangeBytesMax / 2, PartReports = 100;

    private static readonly Observed s_lost = new()
    {
        State = ReplicaState.Failed, ExitCode = -1, Message = "the node no longer holds this replica",
    };

    // The report for a replica that its node no longer has after a restore from a backup. The replica was probably
    // replaced after the backup. This is no failure, so the next start of its service is not delayed.
    private static readonly Observed s_replaced = new()
    {
        State = ReplicaState.Orphaned,
        Message = "the cluster was restored from a backup, and the node no longer has this replica",
    };

    public static IReadOnlyList<Operation> Operations(Register register, ClusterState state) =>
    [
        new Operation
        {
            PutNode = new PutNode
            {
                Id = register.NodeId,
                Hostname = register.Hostname,
                Description = register.Description,
                InitialLabels = { register.Labels },
                Process = register.Process,
                Stop = register.Stop,
            },
        },
        .. PublicTraffic.TurnsOn(state, register)
            ? [new Operation { UpdateCluster = new UpdateCluster { Wireguard = true } }] : Array.Empty<Operation>(),
        .. register.Replicas.Where(r => IsOn(state, r.ReplicaId, register.NodeId)).Select(r => ObservedReports.OperationOf(register.NodeId, r)),
        .. Lost(register, state),
        .. LostUnclaimed(register, state),
        // The status comes last, because a node that becomes ready gets back the replicas that still run on it.
        new Operation { SetNodeStatus = new() { NodeId = register.NodeId, Status = NodeStatus.NodeReady } },
    ];

    /// <summary>
    /// Splits the operations of a machine with very many replicas, so that each part fits into one change. The reports
    /// about replicas come first, so that they are complete when the node becomes ready.
    /// </summary>
    public static IEnumerable<IReadOnlyList<Operation>> InParts(IReadOnlyList<Operation> operations)
    {
        if (operations.Sum(o => o.CalculateSize()) <= PartBytes)
            return [operations];
        var reports = operations.Where(o => o.SetObserved is not null);
        return reports.Chunk(PartReports).Append([.. operations.Where(o => o.SetObserved is null)]);
    }

    // Reports replicas as failed if the machine does not know them any more, for example because its disk was wiped.
    // Otherwise the state would show them as running for ever.
    private static IEnumerable<Operation> Lost(Register register, ClusterState state)
    {
        var held = register.Replicas.Where(r => !HasGoneBack(r, state)).Select(r => r.ReplicaId)
            .ToHashSet(StringComparer.Ordinal);
        // After a restore from a backup, even replicas that had not started yet are reported as lost. Each one was
        // probably replaced by another replica, which runs now.
        var returns = Returns.IsDue(state, register.NodeId);
        return state.ReplicasOn(register.NodeId).All.Values
            .Where(replica => (replica.IsLive() || replica.LostAs is not null) && !held.Contains(replica.Id)
                && (replica.State() >= ReplicaState.Starting || (returns && !replica.Spec.IsJob())))
            .Select(replica => new Operation
            {
                SetObserved = new SetObserved
                {
                    ReplicaId = replica.Id,
                    NodeId = register.NodeId,
                    // Without its start, the loss would count as a failed start, and the slot would leave its node.
                    Observed = returns && !replica.Spec.IsJob() ? s_replaced.Clone()
                        : new Observed(s_lost) { StartedMs = replica.Observed.StartedMs },
                },
            });
    }

    // A disk from before the start would start the replica again, before its files are compared with the standby's.
    private static bool HasGoneBack(SetObservedReport report, ClusterState state) =>
        report.Observed?.State == ReplicaState.Assigned
        && state.Replicas.GetValueOrDefault(report.ReplicaId) is { RunningMs: > 0 } known && known.Spec.HasStandby();

    // Reports the end of replicas whose service is unknown since a restore (see Node.unclaimed), if the machine no
    // longer has them.
    private static IEnumerable<Operation> LostUnclaimed(Register register, ClusterState state) =>
        from held in state.Nodes.GetValueOrDefault(register.NodeId)?.Unclaimed ?? []
        let report = register.Replicas.FirstOrDefault(r => r.ReplicaId == held.ReplicaId)
        where report is null || report.Observed.State.IsFinal()
            || (report.Observed.State == ReplicaState.Assigned && held.Spec.HasStandby())
        select new Operation
        {
            SetObserved = new SetObserved
            {
                ReplicaId = held.ReplicaId, NodeId = register.NodeId, Observed = new() { State = ReplicaState.Failed },
            },
        };

    /// <summary>The ids of the replicas that run on the machine.</summary>
    public static IEnumerable<string> Running(Register register) =>
        register.Replicas.Where(r => r.Observed?.State == ReplicaState.Running).Select(r => r.ReplicaId);

    /// <summary>True if the node was asked to pull the replica's image before it gets the replica.</summary>
    public static bool IsPreparedBy(ClusterState state, string replicaId, string nodeId) => state.ReplicasOn(nodeId).Preparing.ContainsKey(replicaId);

    public static bool IsOn(ClusterState state, string replicaId, string nodeId) =>
        state.Replicas.GetValueOrDefault(replicaId)?.NodeId == nodeId;
}

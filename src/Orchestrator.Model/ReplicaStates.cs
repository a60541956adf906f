namespace Orchestrator.Model;

/// <summary>Extension methods for common questions about the state of a replica.</summary>
public static class ReplicaStates
{
    public static ReplicaState State(this Replica replica) => replica.Observed?.State ?? ReplicaState.New;

    /// <summary>A replica leaves a final state only if it returns with its lost node.</summary>
    public static bool IsFinal(this ReplicaState state) => state >= ReplicaState.Complete;

    /// <summary>Returns whether the replica has not ended. Until then, its CPU and memory stay reserved on its
    /// node.</summary>
    public static bool IsLive(this Replica replica) => !replica.State().IsFinal();

    public static bool IsPlaced(this Replica replica) => replica.NodeId.Length > 0;

    /// <summary>Returns whether the replica waits until a node has its image and the old replica of its slot has
    /// stopped.</summary>
    public static bool IsPreparing(this Replica replica) => replica.Preparation is not null && !replica.IsPlaced() && replica.IsLive();

    /// <summary>Returns whether the replica ended without a node, because no node could pull its image. The old replica
    /// still ran during the attempts.</summary>
    public static bool LacksImage(this Replica replica) => replica is { Preparation.Done: false } && replica.State() == ReplicaState.Rejected;

    /// <summary>Returns whether the replica runs, passes its health check if it has one, and is ready for
    /// traffic.</summary>
    public static bool IsServing(this Replica replica) => replica.IsHealthy() && !replica.Observed.NotReady;

    /// <summary>Returns whether the replica runs and passes its health check if it has one. Its readiness probe may
    /// fail nevertheless, and then it gets no traffic.</summary>
    public static bool IsHealthy(this Replica replica) =>
        replica.State() == ReplicaState.Running && replica.Observed.Health is Health.None or Health.Healthy;

    /// <summary>Returns whether the only attempt of a job has ended unfinished, because the cluster lost or stopped it.
    /// An attempt on a lost node counts as begun, because nobody knows more.</summary>
    public static bool IsCutShort(this Replica replica) => replica.OneAttempt && replica.IsPlaced()
        && (replica.State() == ReplicaState.Orphaned
            || (replica.State() == ReplicaState.Shutdown && replica.Observed.StartedMs > 0));

    /// <summary>Returns a copy of the replica, which shares the spec and the observed state with the original. This is
    /// safe, because these objects are replaced as a whole and never changed.</summary>
    internal static Replica Copy(this Replica replica) => new()
    {
        Id = replica.Id,
        ServiceId = replica.ServiceId,
        Stack = replica.Stack,
        Service = replica.Service,
        Slot = replica.Slot,
        Revision = replica.Revision,
        SpecRevision = replica.SpecRevision,
        NodeId = replica.NodeId,
        Desired = replica.Desired,
        Observed = replica.Observed,
        Message = replica.Message,
        Reason = replica.Reason,
        CreatedMs = replica.CreatedMs,
        NotBeforeMs = replica.NotBeforeMs,
        FailuresInRow = replica.FailuresInRow,
        Spec = replica.Spec,
        CreatedRevision = replica.CreatedRevision,
        RunningMs = replica.RunningMs,
        NotReadyMs = replica.NotReadyMs,
        Rebalancing = replica.Rebalancing,
        BegunMs = replica.BegunMs,
        Preparation = replica.Preparation,
        LostAs = replica.LostAs,
        SlotHostname = replica.SlotHostname,
        OneAttempt = replica.OneAttempt,
        SizeBytes = replica.SizeBytes,
        Gpus = { replica.Gpus },
        SharedVolumes = { replica.SharedVolumes },
    };
}

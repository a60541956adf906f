using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Status;

/// <summary>Judges a replica, so that a front only has to show it.</summary>
public static class ReplicaStatuses
{
    public static ReplicaStatus Of(ClusterState state, Replica replica)
    {
        var service = state.Services.GetValueOrDefault(replica.ServiceId);
        return new ReplicaStatus
        {
            Id = replica.Id, Condition = replica.IsLive() ? OfLive(state, replica) : OfEnded(service, replica),
            Version = service is null ? 0 : VersionOf(service, replica.SpecRevision),
            Serving = service is { Removing: false } && Serves(state, service, replica),
        };
    }

    /// <summary>Returns whether the replica could take traffic, even if its version gets none.</summary>
    public static bool IsReady(ClusterState state, Replica replica) =>
        replica.IsServing() && replica.Desired == DesiredState.DesiredRunning && !IsOnDownNode(state, replica)
        && SharedVolumes.FindHanging(state, replica) is null;

    public static bool Serves(ClusterState state, Service service, Replica replica) =>
        IsReady(state, replica) && !service.HasNoTraffic(replica.SpecRevision);

    private static int VersionOf(Service service, ulong specRevision) => specRevision == service.SpecRevision
        ? service.Version : service.History.LastOrDefault(old => old.SpecRevision == specRevision)?.Version ?? 0;

    private static bool IsOnDownNode(ClusterState state, Replica replica) =>
        state.Nodes.GetValueOrDefault(replica.NodeId)?.Status == NodeStatus.NodeDown;

    private static ReplicaCondition OfLive(ClusterState state, Replica replica) => replica switch
    {
        _ when IsOnDownNode(state, replica) => ReplicaCondition.NodeDown,
        { Desired: DesiredState.DesiredShutdown } => ReplicaCondition.Stopping,
        _ when replica.HasNoPlace() => ReplicaCondition.Unplaced,
        _ when !replica.IsPlaced() => ReplicaCondition.Waiting,
        { Observed.Health: Health.Unhealthy } => ReplicaCondition.Unhealthy,
        _ when replica.State() != ReplicaState.Running => ReplicaCondition.Starting,
        _ => IsReady(state, replica) ? ReplicaCondition.Running : ReplicaCondition.NotReady,
    };

    private static ReplicaCondition OfEnded(Service? service, Replica replica) => replica.Observed switch
    {
        _ when service?.IsAsleep() == true => ReplicaCondition.Sleeping,
        { State: ReplicaState.Complete } => ReplicaCondition.Completed,
        { State: ReplicaState.Shutdown } => ReplicaCondition.Stopped,
        { State: ReplicaState.Orphaned } => ReplicaCondition.Lost,
        { OomKilled: true } => ReplicaCondition.OutOfMemory,
        _ => ReplicaCondition.Failed,
    };
}

using Orchestrator.Model.State;

namespace Orchestrator.Model.Status;

/// <summary>Counts the replicas of a service for somebody who waits for it.</summary>
public static class ServiceCounts
{
    /// <summary>Returns the number of slots with a replica of any version that gets traffic.</summary>
    public static int Serving(ClusterState state, Service service) => state.ReplicasOf(service.Id).Slots.Values
        .Count(slot => slot.All.Any(replica => ReplicaStatuses.Serves(state, service, replica)));

    /// <summary>Returns the number of running replicas on nodes that the constraints forbid. A new constraint makes
    /// no new version, so only this tells that the change is not complete.</summary>
    public static int Misplaced(ClusterState state, Service service) => state.ReplicasOf(service.Id).All.Count(
        replica => replica.IsServing() && replica is { Desired: DesiredState.DesiredRunning, OneAttempt: false }
            && replica.SpecRevision == service.SpecRevision
            && state.Nodes.GetValueOrDefault(replica.NodeId) is { } node
            && !NodeRules.Allows(service, node, state.Cluster));
}

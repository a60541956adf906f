using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>The invariants of the reconciler. The simulator and the tests assert them after each decision.</summary>
internal sealed class RoundLaws(ClusterState before, IReadOnlyList<Operation> operations, ClusterState after)
{
    /// <summary>Describes each invariant that the operations have broken.</summary>
    public IEnumerable<string> FindBroken()
    {
        foreach (var replica in operations.Select(operation => operation.CreateReplica).OfType<Replica>())
            if (FindBroken(after.Services[replica.ServiceId], replica) is { } law)
                yield return $"the new replica {replica.Id} of {replica.ServiceId}.{replica.Slot} {law}";
        foreach (var change in operations.Select(operation => operation.SetRollout).OfType<SetRollout>())
            if (before.Services.GetValueOrDefault(change.ServiceId) is { } service
                && service.SpecRevision == change.SpecRevision && FindBroken(service, change) is { } law)
                yield return $"the rollout of {service.Id} {law}";
    }

    private string? FindBroken(Service service, Replica created)
    {
        var sameVersion = FindWanted(service).Where(replica => replica.Slot == created.Slot
            && replica.SpecRevision == created.SpecRevision).ToList();
        if (service.Removing || service.Stopped)
            return "belongs to a service that must not run";
        if (created.SpecRevision != service.SpecRevision && !HasReplicaOf(service, created.SpecRevision))
            return "has an earlier version that has no replica left";
        if (sameVersion.Count > 2)
            return "is the third one of its version in the slot";
        return sameVersion.Count(replica => !replica.IsPlaced()) > 1
            ? "waits for a node beside another one of its version" : null;
    }

    private string? FindBroken(Service service, SetRollout change)
    {
        if (change.RollsBack)
            return service.IsRollback() ? "rolls back a rollback" : null;
        var next = after.Services[service.Id];
        var hasOldReplica = FindWanted(next)
            .Any(replica => replica.SpecRevision != next.SpecRevision && !next.HasNoTraffic(replica.SpecRevision));
        return change.State == RolloutState.RolloutComplete && next.SpecRevision == change.SpecRevision && hasOldReplica
            ? "is complete, although an earlier version still gets traffic" : null;
    }

    // The version with the traffic of a blue-green rollout starts even without a replica.
    private bool HasReplicaOf(Service service, ulong specRevision) => service.HasNoTraffic()
        || before.ReplicasOf(service.Id).All.Any(replica => replica.SpecRevision == specRevision);

    private IEnumerable<Replica> FindWanted(Service service) => after.ReplicasOf(service.Id).All
        .Where(replica => replica.IsLive() && replica.Desired == DesiredState.DesiredRunning);
}

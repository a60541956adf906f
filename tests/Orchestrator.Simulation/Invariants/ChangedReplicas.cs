using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Invariants;

internal static class ChangedReplicas
{
    /// <summary>Returns the replicas that a change names and that still exist. Sometimes it returns all of them, to
    /// find changes that the operations do not name.</summary>
    public static IEnumerable<Replica> Replicas(Change change, ClusterState after) =>
        after.Revision % 64 == 0 || change.Operations.Any(o => o.RemoveNode is not null)
            ? after.Replicas.Values
            : change.Operations.Select(IdOf).OfType<string>().Distinct().Select(id => after.Replicas.GetValueOrDefault(id)).OfType<Replica>();

    private static string? IdOf(Operation operation) => operation.KindCase switch
    {
        Operation.KindOneofCase.CreateReplica => operation.CreateReplica.Id,
        Operation.KindOneofCase.AssignReplica => operation.AssignReplica.ReplicaId,
        Operation.KindOneofCase.SetDesired => operation.SetDesired.ReplicaId,
        Operation.KindOneofCase.SetMessage => operation.SetMessage.ReplicaId,
        Operation.KindOneofCase.SetObserved => operation.SetObserved.ReplicaId,
        Operation.KindOneofCase.OrphanReplica => operation.OrphanReplica.ReplicaId,
        Operation.KindOneofCase.PrepareReplica => operation.PrepareReplica.ReplicaId,
        Operation.KindOneofCase.SetPrepared => operation.SetPrepared.ReplicaId,
        _ => null,
    };
}

using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Invariants;

/// <summary>Two replicas of one slot never write to the same local volume at the same time, unless the service allows
/// it. The check looks at the containers on the machines.</summary>
internal sealed class SoleUses(SimulatedCluster cluster) : Invariant(cluster)
{
    public override void Started(SimulatedMachine machine, Assignment assignment)
    {
        foreach (var other in machine.Containers.Values.Where(c => c.MayWrite))
            if (IsSameSlot(assignment, other.Assignment) && !assignment.Spec.VolumeOverlap && Volumes(assignment).Intersect(Volumes(other.Assignment)).FirstOrDefault() is { } volume)
                throw Violation($"{assignment.ReplicaId} begins on {machine.Name} while {other.Id} still uses {volume}");
    }

    private static bool IsSameSlot(Assignment a, Assignment b) => a.ReplicaId != b.ReplicaId && a.ServiceId == b.ServiceId && a.Slot == b.Slot;

    private static IEnumerable<string> Volumes(Assignment replica) => replica.Spec.Container.Mounts
        .Where(m => !m.ReadOnly && !m.SharedVolume).Select(m => VolumeNames.Of(replica.Stack, m)).OfType<string>();
}

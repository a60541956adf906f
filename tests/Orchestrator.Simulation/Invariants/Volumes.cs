using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A slot never starts without its data while a machine has that data, in a volume or in the directory of a
/// bind mount. Wiped disks and global services are excepted.</summary>
internal sealed class Volumes(SimulatedCluster cluster) : Invariant(cluster)
{
    public override void Started(SimulatedMachine machine, Assignment assignment)
    {
        foreach (var volume in assignment.Spec.Container.Mounts.Select(m => NameOf(assignment, m)).OfType<string>())
        {
            var service = Cluster.Log.Newest.Services.GetValueOrDefault(assignment.ServiceId);
            // The creation time distinguishes a job's run from a run of a removed job with the same name.
            var data = $"{volume} of {assignment.ServiceId}.{assignment.Slot} {(service?.Run is null ? 0 : service.CreatedMs)}";
            // The data of a global service belongs to the nodes, even if a replica of an earlier version is not global.
            if (assignment.Spec.Mode == ServiceMode.Global || service?.Spec.Mode == ServiceMode.Global)
            {
                // The data now belongs to the nodes and not to the slots, so it is no longer tracked.
                foreach (var other in Cluster.Machines)
                    other.Data.RemoveWhere(d => d.StartsWith($"{volume} of {assignment.ServiceId}.", StringComparison.Ordinal));
                continue;
            }
            if (!machine.Data.Contains(data) && Cluster.Machines.FirstOrDefault(m => m.Data.Contains(data)) is { } holder)
                throw Violation($"{assignment.ReplicaId} begins on {machine.Name} without {data}, which is on {holder.Name}");
            machine.Data.Add(data);
        }
    }

    // Only the runs about data have files to send, and KeptData checks those.
    public override void Applied(ClusterState before, LogEntry entry)
    {
        var releases = entry.Change.Operations.Select(operation => operation.ReleaseVolume);
        foreach (var move in releases.Where(release => release?.MovedTo.Length > 0 && entry.Result.Refusal is null))
        {
            var from = Cluster.Machine(move.NodeId)!.Data;
            var moved = from.Where(data => data.StartsWith($"{move.Name} of ", StringComparison.Ordinal)).ToList();
            from.ExceptWith(moved);
            Cluster.Machine(move.MovedTo)!.Data.UnionWith(moved);
        }
    }

    private static string? NameOf(Assignment assignment, MountSpec mount) =>
        mount.Type == MountType.Bind ? mount.Source
        : mount.Standby is null ? VolumeNames.Of(assignment.Stack, mount) : null;
}

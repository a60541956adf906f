using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>The cluster moves no replica by its own choice whose container has written to a disk of its machine.
/// </summary>
internal sealed class HarmlessMoves(SimulatedCluster cluster) : Invariant(cluster)
{
    private readonly Dictionary<string, string> _written = [];

    // Each simulated program writes to all that it may write to.
    public override void Started(SimulatedMachine machine, Assignment assignment)
    {
        var container = assignment.Spec.Container;
        var targets = container.Mounts
            .Where(mount => !mount.ReadOnly && mount.Type != MountType.Tmpfs && !mount.SharedVolume)
            .Select(mount => mount.Target).Concat(container.UnnamedVolumes);
        if (targets.FirstOrDefault() is { } target)
            _written[assignment.ReplicaId] = $"{target} on {machine.Name}";
    }

    public override void Applied(ClusterState before, LogEntry entry)
    {
        foreach (var move in entry.Result.Refusal is null ? entry.Change.Operations.Select(o => o.YieldReplica) : [])
            if (move is { Stays: false } && _written.TryGetValue(move.ReplicaId, out var data))
                throw Violation($"{move.ReplicaId} moves at revision {entry.Revision}, and leaves {data} behind");
    }
}

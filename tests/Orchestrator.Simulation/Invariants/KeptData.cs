using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>No replica starts without records that a machine still has, unless a person has given them up or has
/// allowed their loss by <c>max_loss</c>. Nothing without --force deletes the last good copy of a record.</summary>
internal sealed class KeptData(SimulatedCluster cluster) : Invariant(cluster)
{
    // The leader has acted on a machine's return, or on its silence, after these times.
    private const long ContactMs = 8000, SilenceMs = 20_000;

    private WrittenRecords Records => Cluster.Records;

    public override void Started(SimulatedMachine machine, Assignment assignment)
    {
        // A replica without a lease starts before its node has heard that the cluster has given it up.
        var container = machine.Containers[assignment.ReplicaId];
        container.IsAbandoned |= !assignment.Spec.HasStandby()
            && Cluster.Log.Newest.Replicas.GetValueOrDefault(container.Id)?.IsLive() != true
            && VolumesOf(assignment).Any(name =>
                Cluster.Log.Newest.Volumes.GetValueOrDefault(name)?.On(machine.Name) is { LeftBehind: true });
        foreach (var volume in container.IsAbandoned ? [] : VolumesOf(assignment))
            if (Missing(machine, volume) is [_, ..] missing && !IsHidden(assignment, volume, missing))
                throw Violation($"{assignment.ReplicaId} starts on {machine.Name} {Describe(volume, missing)}");
    }

    public override void Applied(ClusterState before, LogEntry entry)
    {
        foreach (var change in entry.Change.Operations.Select(o => o.ChangeStandby).Where(c => c?.Promote is not null))
            foreach (var volume in entry.Result.Refusal is null ? change.Volumes : [])
                if (before.Volumes[volume.Name].On(change.OwnerId) is { Held.Length: 0 }
                    && !Cluster.Machine(change.OwnerId)!.HasAnnouncedStop)
                    AllowLoss(volume.Name, MaxLossMs(before), Cluster.Machine(change.Promote.NodeId)!);
    }

    public override void Deleted(SimulatedMachine machine, string volume, IEnumerable<DataRecord> records, string how)
    {
        var left = Cluster.Machines.Where(other => other == machine ? !other.IsLostForGood : !IsKnownAsLost(other))
            .SelectMany(other => other.Pool.All(volume));
        if (records.Intersect(Records.Owed(volume)).Except(left).Count() is > 0 and var count)
            throw Violation($"{machine.Name} loses the last good copy of {count} records of {volume} {how}");
    }

    public override IEnumerable<string> Unsettled() =>
        from machine in Cluster.Machines
        from container in machine.Running
        from volume in VolumesOf(container.Assignment)
        let lost = Cluster.Machines.Where(m => m.IsLostForGood).SelectMany(m => m.Pool.Usable(volume))
        let missing = Missing(machine, volume).Except(lost).ToList()
        where missing.Count > 0
        select $"{container.Id} runs on {machine.Name} {Describe(volume, missing)}";

    // The specs count, because the volume's record follows them only while its owner is ready.
    private static long MaxLossMs(ClusterState state) => state.Services.Values
        .SelectMany(service => service.Spec.Container.Mounts, (_, mount) => mount.Standby?.MaxLossMs ?? 0)
        .DefaultIfEmpty().Max();

    private static IEnumerable<string> VolumesOf(Assignment replica) => SimulatedPool.AllVolumesOf(replica);

    private List<DataRecord> Missing(SimulatedMachine machine, string volume)
    {
        var own = machine.Pool.Files.GetValueOrDefault(volume);
        // A restored cluster can make a volume anew that an absent node has. Both stay, and neither is the older one.
        var unrelated = Cluster.Machines.Where(other => Records.IsRestored && IsInUse(other, volume))
            .Select(other => other.Pool.Files.GetValueOrDefault(volume)).OfType<SimulatedFiles>()
            .Where(files => files.Identity is { } theirs && own?.Identity is { } ours && theirs.Id != ours.Id);
        return [.. Records.Owed(volume).Except(own?.Records ?? []).Except(unrelated.SelectMany(f => f.Records))];
    }

    private bool IsInUse(SimulatedMachine machine, string volume) =>
        Cluster.Log.Newest.Volumes.GetValueOrDefault(volume)?.On(machine.Name) is { LeftBehind: false };

    private IEnumerable<SimulatedMachine> Holders(string volume, List<DataRecord> records) =>
        Cluster.Machines.Where(machine => machine.Pool.Usable(volume).Intersect(records).Any());

    // Only a machine that is away can show that a disk or the state is old. The service must stop when it is back.
    // A restored cluster waits for all its nodes if the volume has a standby.
    private bool IsHidden(Assignment replica, string volume, List<DataRecord> missing) =>
        Holders(volume, missing).ToList() is [_, ..] holders && !holders.Exists(m => m.IsInContact(ContactMs))
        && (Records.IsDamaged || (Records.IsRestored && (!replica.Spec.HasStandby()
            || holders.Exists(machine => !Cluster.Log.Newest.Nodes.ContainsKey(machine.Name)))));

    private bool IsKnownAsLost(SimulatedMachine machine) => Cluster.Time.NowMs - machine.OffSinceMs > SilenceMs
        && Cluster.Log.Newest.Nodes.GetValueOrDefault(machine.Name)?.Status != NodeStatus.NodeReady;

    private void AllowLoss(string volume, long allowedMs, SimulatedMachine standby)
    {
        var (owed, kept) = (Records.Owed(volume), standby.Pool.Usable(volume).ToHashSet());
        var sinceMs = owed.Count > 0 ? owed[^1].AtMs - allowedMs : 0;
        owed.RemoveAll(record => record.AtMs > sinceMs && !kept.Contains(record));
    }

    private string Describe(string volume, List<DataRecord> missing) =>
        $"without {missing.Count} records of {volume} from {missing[0].AtMs} to {missing[^1].AtMs} ms, which are on "
        + $"[{string.Join(' ', Holders(volume, missing).Select(machine => machine.Name))}]";
}

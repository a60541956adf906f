using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A volume with a standby has its writers on one machine. A failover loses no more than the file allows, and
/// a handover loses nothing. The checks use the true time and the containers on the machines.</summary>
internal sealed class StandbyVolumes(SimulatedCluster cluster) : Invariant(cluster)
{
    private readonly Dictionary<(string Machine, string Volume), long> _writtenMs = [];

    private IEnumerable<(string Machine, string Volume)> Writers => Containers
        .Concat(Cluster.Machines.SelectMany(machine => machine.Served, (machine, volume) => (machine.Name, volume)));

    private IEnumerable<(string Machine, string Volume)> Containers =>
        from machine in Cluster.Machines
        from container in machine.Running
        where container.State == ContainerState.Running && !container.IsAbandoned
        from volume in SimulatedPool.VolumesOf(container.Assignment)
        select (machine.Name, volume);

    public override void Started(SimulatedMachine machine, Assignment assignment) => Check();

    public override void Check()
    {
        if (!Cluster.HasStandbys)
            return;
        foreach (var writers in Writers.Distinct().GroupBy(writer => writer.Volume))
            _writtenMs[writers.Count() == 1 ? writers.First() : throw Violation(
                $"{writers.Key} has writers on {string.Join(" and ", writers.Select(w => w.Machine))}")] =
                Cluster.Time.NowMs;
    }

    public override void Applied(ClusterState before, LogEntry entry)
    {
        // KeptData counts the lost records, and knows what users have given up.
        if (Cluster.KeepsData)
            return;
        foreach (var change in entry.Change.Operations.Select(o => o.ChangeStandby).Where(c => c?.Promote is not null))
            foreach (var volume in entry.Result.Refusal is null ? change.Volumes : [])
                CheckLoss(before, before.Volumes[volume.Name], change);
    }

    public override IEnumerable<string> Unsettled() =>
        from each in StandbyGroups.Of(Cluster.Log.Newest)
        let wrong = Cluster.Log.Leader?.Work is { } work ? Wrong(each, work.Standbys()) : "no server leads"
        where wrong is not null && !Cluster.KeepsData
        select $"{each.Names} on {each.OwnerId}: {wrong}";

    private void CheckLoss(ClusterState before, Volume volume, ChangeStandby change)
    {
        if (Writers.Contains((change.OwnerId, volume.Name)))
            throw Violation($"{volume.Name} fails over while {change.OwnerId} still writes to it");
        var copy = volume.Copies.Single(c => c.NodeId == change.OwnerId);
        var lostMs = _writtenMs.GetValueOrDefault((change.OwnerId, volume.Name)) - long.Parse(change.Promote.Snapshot);
        var allowedMs = copy.Held.Length > 0 ? 0 : ReadMaxLossMs(before, volume, copy);
        Cluster.Trace.Write(
            change.Promote.NodeId, $"takes over {volume.Name}, and {lostMs} of {allowedMs} ms are lost");
        if (lostMs > allowedMs || (copy.Held.Length == 0 && allowedMs == 0))
            throw Violation($"{volume.Name} loses {lostMs} ms, and may lose {allowedMs} ms");
    }

    // The specs count, because the volume's record follows them only while its owner is ready.
    private static long ReadMaxLossMs(ClusterState state, Volume volume, VolumeCopy copy) => (
        from user in copy.Users
        let service = state.Services.GetValueOrDefault(user.ServiceId)
        from mount in service?.Spec.Container.Mounts ?? []
        where mount.Standby is not null && $"{service.Stack}_{mount.Source}" == volume.Name.Split('.')[0]
        select mount.Standby.MaxLossMs).DefaultIfEmpty().Min();

    private string? Wrong(StandbyGroup group, StandbyFacts facts)
    {
        if (!group.IsOwnerReady)
            return StandbyPlan.FailoverObstacle(group, facts) is null ? "its failover is due" : null;
        if (Cluster.Machine(group.OwnerId)!.WasWiped)
            return null;
        var hasPlace = group.State.Ranking.Any(rank => rank.NodeId != group.OwnerId);
        return group.Held.Length > 0 ? group.Held
            : hasPlace && facts.CopyOn(group.Record.NodeId, group) is null ? "it has no copy"
            : group.MustLeave ? hasPlace ? "it does not leave" : null
            : group.Members.Any(m => m.Slot <= m.Service.Spec.Replicas && IsGood(m.Service))
                && !group.Users.Any(user => user.IsServing()) ? "nothing serves" : null;
    }

    private static bool IsGood(Service service) =>
        SimulatedProgram.KindOf(service.Spec.Container.Image) == SimulatedProgram.Good;
}

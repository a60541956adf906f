using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A standby does not make a service less available. The service runs on while only the servers are away, and
/// no recall holds its replica for ever.</summary>
internal sealed class ExtendedLeases(SimulatedCluster cluster) : Invariant(cluster)
{
    private readonly List<SimulatedContainer> _started = [];

    public override void Started(SimulatedMachine machine, Assignment assignment)
    {
        // The replicas of a shared volume have no lease. Their server has one, which SharedMounts checks.
        if (Cluster.LosesOnlyServers && !Cluster.SharesVolumes)
            _started.Add(machine.Containers[assignment.ReplicaId]);
    }

    public override void Check()
    {
        if (_started.Find(container => container.IsToStop || container.Ended.IsCompleted) is { } stopped)
            throw Violation($"{stopped.Id} has stopped, although only the servers were away");
    }

    public override IEnumerable<string> Unsettled() =>
        from each in StandbyGroups.Of(Cluster.Log.Newest)
        where !Cluster.Machine(each.OwnerId)!.IsOn
        from user in each.Users
        select $"{user.Id} is not given up, although {each.OwnerId} is off";
}

using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;

namespace Orchestrator.Model.Planning;

/// <summary>Finds the slots that have a running replica in an imagined cluster.</summary>
internal sealed class RunningSlots(ImaginedCluster cluster)
{
    private readonly Dictionary<string, Dictionary<int, Replica>> _found = [];

    public ImaginedCluster Cluster => cluster;

    private HashSet<string> Extended => field ??=
    [
        .. from each in StandbyGroups.Of(cluster.State)
           where cluster.Departure.Spares(each.Standby) && LeaseRecalls.MayExtend(each)
           from user in each.Users
           select user.Id,
    ];

    /// <summary>Returns one replica of each such slot.</summary>
    public Dictionary<int, Replica> Of(string serviceId) => _found.GetValueOrDefault(serviceId)
        ?? (_found[serviceId] = cluster.State.ReplicasOf(serviceId).All.Where(Runs)
            .DistinctBy(replica => replica.Slot).ToDictionary(replica => replica.Slot));

    /// <summary>Whether the replica's slot waits for another try here. Nothing tells that this try will work.</summary>
    public bool KeepsFailing(Replica later) => !Of(later.ServiceId).ContainsKey(later.Slot)
        && cluster.State.ReplicasOf(later.ServiceId).All
            .Any(replica => replica.Slot == later.Slot && replica.IsLive() && replica.FailuresInRow > 0);

    // Without a leader, a server with a standby goes on only while the standby extends its lease.
    private bool IsServed(VolumeClient client) =>
        cluster.Departure.Spares(cluster.State.Nodes.GetValueOrDefault(client.NodeId))
        && (cluster.Departure.HasLeader || StandbyGroups.Find(cluster.State, client.Volume) is not { } group
            || (cluster.Departure.Spares(group.Standby) && LeaseRecalls.MayExtend(group)));

    private bool Runs(Replica replica) => replica.IsHealthy() && replica.Desired == DesiredState.DesiredRunning
        && cluster.Departure.Spares(cluster.State.Nodes.GetValueOrDefault(replica.NodeId))
        && !cluster.State.Services[replica.ServiceId].HasNoTraffic(replica.SpecRevision)
        && replica.SharedVolumes.All(IsServed)
        && (cluster.Departure.HasLeader || !replica.Spec.IsFenced() || Extended.Contains(replica.Id));
}

using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A replica that should run mounts the present files of its shared volume, and their node serves it. The
/// absence of the servers alone pauses no volume. <see cref="StandbyVolumes"/> checks that only one node serves.
/// </summary>
internal sealed class SharedMounts(SimulatedCluster cluster) : Invariant(cluster)
{
    private readonly HashSet<(string Machine, string Volume)> _opened = [];

    public override void Applied(ClusterState before, LogEntry entry)
    {
        foreach (var replica in Cluster.SharesVolumes ? FindWanted(entry.State) : [])
        {
            var client = replica.SharedVolumes.Single();
            var copy = entry.State.Volumes.GetValueOrDefault(client.Volume)?.Copies.Single(each => !each.LeftBehind);
            if (copy?.NodeId != client.NodeId || copy.Arrival != client.Server.Arrival)
                throw Violation($"{replica.Id} goes on with old files of {client.Volume} on {client.NodeId}");
            if (copy.Held.Length > 0)
                throw Violation($"{replica.Id} uses {client.Volume}, which {copy.Held}");
        }
    }

    public override void Check()
    {
        if (!Cluster.SharesVolumes || !Cluster.LosesOnlyServers)
            return;
        var open = Cluster.Machines.SelectMany(each => each.Served, (each, name) => (each.Name, name)).ToList();
        _opened.UnionWith(open);
        if (_opened.Except(open).FirstOrDefault() is ({ } machine, var volume))
            throw Violation($"{machine} has paused {volume}, although only the servers were away");
    }

    public override IEnumerable<string> Unsettled() =>
        from replica in Cluster.SharesVolumes ? FindWanted(Cluster.Log.Newest) : []
        let client = replica.SharedVolumes.Single()
        where Cluster.Machine(client.NodeId) is { IsOn: true, WasWiped: false } primary
            && !primary.Serves(client, replica.Id) && Cluster.Machine(replica.NodeId)!.Containers
                .GetValueOrDefault(replica.Id)?.State == ContainerState.Running
        select $"{replica.Id} hangs on {client.Volume} of {client.NodeId}";

    private static IEnumerable<Replica> FindWanted(ClusterState state) => state.Replicas.Values.Where(replica =>
        replica.IsLive() && replica.IsPlaced() && replica.Desired == DesiredState.DesiredRunning
        && replica.Spec.HasSharedVolume());
}

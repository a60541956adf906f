using Orchestrator.Model;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Invariants;

/// <summary>After the failures, nodes are ready if their machines are on, and down if they are off. While the servers
/// work, a machine that is off is soon silent, and then down.</summary>
internal sealed class NodeStatuses(SimulatedCluster cluster) : Invariant(cluster)
{
    private const long PatienceMs = 12_000;

    public override void Check()
    {
        // After a cut has healed, a delayed heartbeat of a machine that is off may still arrive.
        if (Cluster.Log.SteadySinceMs is not { } steady || Cluster.Time.NowMs - Math.Max(steady, Cluster.Network.ChangedMs) < PatienceMs || Cluster.Log.SlowMs > 0)
            return;
        foreach (var machine in Cluster.Machines)
        {
            var offMs = Cluster.Time.NowMs - machine.OffSinceMs;
            if (offMs > PatienceMs && Cluster.Log.Newest.Nodes.GetValueOrDefault(machine.Name) is { } node
                && node.Status != NodeStatus.NodeDown && !(node.IsSilent() && !IsOverdue(offMs.Value, steady)))
                throw Violation($"{machine.Name} is off for {offMs} ms and still {node.Status}");
        }
    }

    public override IEnumerable<string> Unsettled()
    {
        foreach (var machine in Cluster.Machines)
        {
            var wanted = machine.IsOn ? NodeStatus.NodeReady : NodeStatus.NodeDown;
            if (Cluster.Log.Newest.Nodes.GetValueOrDefault(machine.Name) is { } node ? node.Status != wanted : machine.IsOn)
                yield return $"{machine.Name} is {(machine.IsOn ? "on" : "off")}, its node is {Cluster.Log.Newest.Nodes.GetValueOrDefault(machine.Name)?.Status}";
        }
    }

    private bool IsOverdue(long offMs, long steadySinceMs) => Cluster.Limits.DownMs + PatienceMs
        < Math.Min(offMs, Cluster.Time.NowMs - Math.Max(steadySinceMs, Cluster.Network.ChangedMs));
}

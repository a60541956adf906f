using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>Healing does no harm: a node that was never cut off for as long as the limit is not down, so it loses no
/// replica. The loss of a follower or a slow link does not count as a cut.</summary>
internal sealed class NeedlessLosses(SimulatedCluster cluster) : Invariant(cluster)
{
    // An agent has surely found the leader after this time, so a later cut is a new one.
    private const long CalmMs = 12_000;

    // The last heartbeat before a cut is up to a period old.
    private const long SlackMs = 3000;

    private readonly Dictionary<string, (long FirstMs, long LastMs)> _cuts = [];
    private readonly List<(string Name, long SentMs, long TakesMs)> _slowTrips = [];

    public override void Check()
    {
        var nowMs = Cluster.Time.NowMs;
        foreach (var machine in Cluster.Machines)
        {
            if (MeasureRoundTrip(machine) is > 0 and var tripMs)
                _slowTrips.Add((machine.Name, nowMs, tripMs));
            if (IsCutOff(machine))
                _cuts[machine.Name] = (CutSinceMs(machine.Name) ?? FindLostHeartbeatMs(machine.Name), nowMs);
        }
    }

    public override void Applied(ClusterState before, LogEntry entry)
    {
        if (Cluster.Limits.IsOneStep)
            return;
        var down = entry.Change.Operations.Select(operation => operation.SetNodeStatus)
            .Where(change => change is { Status: NodeStatus.NodeDown, SilentMs: > 0 });
        foreach (var nodeId in down.Select(change => change.NodeId))
        {
            var cutMs = Cluster.Time.NowMs - CutSinceMs(nodeId) ?? 0;
            if (cutMs < Cluster.Limits.DownMs - SlackMs)
                throw Violation($"{nodeId} is down, although it was cut off for only {cutMs} ms");
        }
    }

    // A cut loses the heartbeat that is on its way, or that waits for the answer to an earlier one.
    private long FindLostHeartbeatMs(string name) => _slowTrips
        .Where(trip => trip.Name == name && Cluster.Time.NowMs <= trip.SentMs + trip.TakesMs + SlackMs)
        .Select(trip => trip.SentMs).Append(Cluster.Time.NowMs).Min();

    private long MeasureRoundTrip(SimulatedMachine machine) =>
        2 * Cluster.Network.DelayOf(Cluster.Servers.Select(server => server.Name).Append(machine.Name));

    private long? CutSinceMs(string name) =>
        _cuts.TryGetValue(name, out var cut) && Cluster.Time.NowMs - cut.LastMs <= CalmMs ? cut.FirstMs : null;

    private bool IsCutOff(SimulatedMachine machine) => machine.Agent is not { IsPaused: false }
        || (machine.Ailment is { BreaksDisk: true } broken && Cluster.Time.NowMs >= broken.KnownMs)
        || Cluster.Log.SlowMs > 0 || Cluster.Log.SteadySinceMs is null
        || Cluster.Log.Leader is not { IsRunning: true } leader
        || !Cluster.Network.ReachBoth(machine.Name, leader.Name);
}

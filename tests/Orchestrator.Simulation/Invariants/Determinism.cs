using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>Servers that apply the same log have the same state, byte for byte, even if one of them started from a
/// snapshot. Only some changes are checked.</summary>
internal sealed class Determinism(SimulatedCluster cluster) : Invariant(cluster)
{
    private const ulong Every = 40;

    public override void Applied(ClusterState before, LogEntry entry)
    {
        if (entry.Revision % Every != 0)
            return;
        var change = Change.Parser.ParseFrom(entry.Change.ToByteArray());
        var start = ClusterState.FromSnapshot(StateSnapshot.Parser.ParseFrom(before.ToBytes()));
        var (state, _) = Cluster.Rules.Apply(start, change, entry.Revision, entry.Term, "another");
        if (!state.ToBytes().AsSpan().SequenceEqual(entry.State.ToBytes()))
            throw Violation($"revision {entry.Revision} is another state on another server");
    }

    public override IEnumerable<string> Unsettled() =>
        Cluster.Servers.Where(s => s.AppliedCount != Cluster.Log.Entries.Count)
            .Select(s => $"{s.Name} has applied {s.AppliedCount} of {Cluster.Log.Entries.Count} changes");
}

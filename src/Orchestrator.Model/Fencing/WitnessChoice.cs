using Orchestrator.Model.State;

namespace Orchestrator.Model.Fencing;

/// <summary>Chooses the nodes that try to reach one that the leader does not hear, as SWIM's indirect probes do.
/// </summary>
public static class WitnessChoice
{
    /// <summary>A witness tries for this time. It is asked early enough to answer before the node is silent.</summary>
    public const int TrialMs = 1000;

    private const long AheadMs = TrialMs + 500;

    // After an election no node is heard for a moment, and the few that are must not get a question for each.
    private const int WitnessesMost = 3, SuspectsMost = 16;

    /// <param name="turn">A number that grows, so that other witnesses get a turn.</param>
    public static IEnumerable<(string WitnessId, PeerTrial Trial)> Next(
        ClusterState state, SilenceLimits limits, IReadOnlyList<NodeSigns> all, int turn)
    {
        bool IsLate(NodeSigns signs) => signs.Silence.Ms > LateAfterMs(limits);
        var suspects = all.Where(signs => IsLate(signs) && !signs.IsRestarting)
            .Select(signs => state.Nodes.GetValueOrDefault(signs.NodeId)).Where(CanBeTried).Take(SuspectsMost).ToList();
        if (limits.IsOneStep || suspects.Count == 0)
            return [];
        var witnesses = all.Where(signs => signs.HasSession && !IsLate(signs)).Select(signs => signs.NodeId)
            .Where(state.Nodes.ContainsKey).ToList();
        return
            from suspect in suspects.Index()
            from number in Enumerable.Range(0, Math.Min(WitnessesMost, witnesses.Count))
            let place = (((turn + suspect.Index) * WitnessesMost) + number) % witnesses.Count
            select (witnesses[place], TrialOf(state, suspect.Item));
    }

    internal static long LateAfterMs(SilenceLimits limits) => Math.Max(AheadMs, limits.SilentMs - AheadMs);

    private static bool CanBeTried(Node? node) =>
        node is { Status: NodeStatus.NodeReady, Description: { ImagePort: > 0, OutboundOnly: false } };

    private static PeerTrial TrialOf(ClusterState state, Node node)
    {
        var (host, port) = (WorkerPaths.AddressForCopies(state, node), node.Description.ImagePort);
        var address = host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;
        return new PeerTrial { NodeId = node.Id, Address = FormattableString.Invariant($"{address}:{port}") };
    }
}

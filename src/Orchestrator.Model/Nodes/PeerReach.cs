using Orchestrator.Model.State;

namespace Orchestrator.Model.Nodes;

/// <summary>Tells from the reports of the agents which workers cannot reach each other's containers.</summary>
/// <param name="reports">The reports of the connected nodes, by their ids.</param>
public sealed class PeerReach(ClusterState state, IReadOnlyDictionary<string, MachineReport> reports)
{
    private const int NamesShown = 5;

    // Between two workers, nothing shows which one has the fault.
    private const int MinWitnesses = 2;

    private readonly ILookup<string, Node> _witnesses =
        (from report in reports
         from unreached in report.Value.UnreachedNodes
         let witness = state.Nodes.GetValueOrDefault(report.Key)
         where witness.Answers() && unreached != report.Key
         select (unreached, witness)).ToLookup(each => each.unreached, each => each.witness);

    private string Carrier => state.AllInTunnel() ? "WireGuard" : "VXLAN";

    /// <summary>Returns null unless most other workers cannot reach the node.</summary>
    public NodeCondition? FindIsolation(Node node)
    {
        var known = node.Condition is { Kind: NodeConditionKind.NodeIsolated } ? node.Condition : null;
        if (known is null && !_witnesses.Contains(node.Id))
            return null;
        var others = state.Nodes.Values.Where(other => other.Id != node.Id && other.Answers()).ToList();
        // A new leader has not heard all agents yet, so a missing report ends no isolation.
        var against = _witnesses[node.Id].Count() + (known is null ? 0 : others.Count(o => !reports.ContainsKey(o.Id)));
        if (against * 2 <= others.Count || (known is null && against < MinWitnesses))
            return null;
        // The message must not depend on the order in which the reports have arrived.
        return !_witnesses.Contains(node.Id) ? known : new NodeCondition
        {
            Kind = NodeConditionKind.NodeIsolated,
            Message = $"most workers cannot reach its containers ({NamesOf(_witnesses[node.Id])[0]}: {Carrier} "
                + $"carries nothing to {node.Hostname})",
        };
    }

    /// <summary>Returns the closed paths that no node's condition explains.</summary>
    public IEnumerable<NodeTrouble> FindTroubles() =>
        from report in reports
        where report.Value.UnreachedNodes.Count > 0 && IsUnexplained(state.Nodes.GetValueOrDefault(report.Key))
        let names = NamesOf(report.Value.UnreachedNodes.Select(state.Nodes.GetValueOrDefault).Where(IsUnexplained)!)
        where names.Count > 0
        select new NodeTrouble
        {
            NodeId = report.Key,
            Message = $"{Carrier} carries nothing to {string.Join(", ", names.Take(NamesShown))}"
                + $"{(names.Count > NamesShown ? " and others" : "")}, so replicas there cannot be reached from here; "
                + "`orc doctor` finds the cause",
        };

    private static bool IsUnexplained(Node? node) =>
        node.Answers() && node!.Condition?.Kind != NodeConditionKind.NodeIsolated;

    private static List<string> NamesOf(IEnumerable<Node> nodes) =>
        [.. nodes.Select(node => node.Hostname).Order(StringComparer.Ordinal)];
}

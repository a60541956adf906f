using Orchestrator.Model.Fencing;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Nodes;

/// <summary>Decides the one condition of each node from the reports of all agents, and what follows from it.</summary>
/// <param name="reports">The reports of the connected nodes, by their ids.</param>
/// <param name="nowMs">The leader's clock.</param>
public sealed class NodeConditions(ClusterState state, IReadOnlyDictionary<string, MachineReport> reports, long nowMs)
{
    // A common cause shows on the other nodes within the first wait. Free replicas move within the second one.
    private const long EmptiesAfterMs = 10_000, GivenUpAfterMs = 30_000;

    private PeerReach Reach => field ??= new PeerReach(state, reports);

    /// <summary>Returns whether the node gets no session. Its replicas are then replaced as those of a lost node.
    /// </summary>
    public static bool IsShutOut(Node? node, bool isDiskBroken) => isDiskBroken && node?.Condition?.GivenUp == true;

    /// <summary>Returns the ids of the nodes whose sessions must end.</summary>
    public IEnumerable<string> FindShutOut() =>
        from report in reports
        where report.Value.Condition?.Kind == NodeConditionKind.NodeBroken
            && IsShutOut(state.Nodes.GetValueOrDefault(report.Key), isDiskBroken: true)
        select report.Key;

    public IReadOnlyList<Operation> FindChanges()
    {
        var found = state.Nodes.Values.Where(node => node.Answers())
            .Select(node => (Node: node, Condition: Find(node))).ToList();
        var hasFitNode = found.Exists(each => each.Condition is null && !each.Node.IsDraining());
        var mayEmpty = hasFitNode && !MassLoss.AreMany(found.Count(each => IsGrave(each.Condition)), found.Count);
        return
        [
            .. from each in found
               let next = each.Condition is null ? null : Advance(each.Node, each.Condition, mayEmpty)
               where !Equals(next, each.Node.Condition)
               select new Operation { SetCondition = new SetCondition { NodeId = each.Node.Id, Condition = next } },
        ];
    }

    // Replicas stay on a full node, because the data that has filled its disk would fill the next one.
    private static bool IsGrave(NodeCondition? condition) =>
        condition?.Kind is NodeConditionKind.NodeBroken or NodeConditionKind.NodeIsolated;

    // A broken disk can keep a replica from ending, and a volume from reaching its standby.
    private bool WouldGainFromLoss(Replica replica) => replica.IsLive()
        && (replica.Desired != DesiredState.DesiredRunning || replica.Spec.HasStandby()
            || (replica.Spec.Mode != ServiceMode.Global && !replica.OneAttempt
                && !VolumeNames.AwaitedBy(state, replica).Any()));

    private NodeCondition? Find(Node node)
    {
        if (reports.GetValueOrDefault(node.Id) is not { } report)
            return node.Condition;
        return report.Condition is { Kind: NodeConditionKind.NodeBroken } ? report.Condition
            : Reach.FindIsolation(node) ?? report.Condition;
    }

    private NodeCondition Advance(Node node, NodeCondition found, bool mayEmpty)
    {
        var next = node.Condition?.Kind == found.Kind ? node.Condition.Clone() : new NodeCondition { SinceMs = nowMs };
        (next.Kind, next.Message) = (found.Kind, found.Message);
        // A clock that was set back must not delay the next steps.
        next.SinceMs = Math.Min(next.SinceMs, nowMs);
        var lastsMs = nowMs - next.SinceMs;
        next.Empties = IsGrave(next) && mayEmpty && lastsMs >= EmptiesAfterMs;
        next.GivenUp |= next is { Kind: NodeConditionKind.NodeBroken, Empties: true } && lastsMs >= GivenUpAfterMs
            && state.ReplicasOn(node.Id).All.Values.Any(WouldGainFromLoss);
        return next;
    }
}

using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Fencing;

/// <summary>Finds replicas whose node is down, but which are not replaced yet because they may still run there. All
/// other replicas on such nodes are treated as lost at once (<c>NodeRules.IsLost</c>).</summary>
public static class LostReplicas
{
    /// <summary>When many nodes seem cut off, the leader waits for this time before it replaces their replicas, because
    /// most network partitions end earlier.</summary>
    private const long PatienceMs = 30_000;
    private const int ShareOfRound = 100;

    /// <summary>Returns replicas of services with a stable identity whose nodes were silent for too long. The nodes
    /// themselves must have killed them by now. It also returns jobs that have waited long enough.</summary>
    /// <param name="state">The state of the cluster.</param>
    /// <param name="silenceOf">Returns how long a node has been silent, by the id of the node.</param>
    public static IEnumerable<Replica> Gone(ClusterState state, Func<string, Silence> silenceOf) => Held(state, cutOff: false, silenceOf, 0);

    /// <summary>Returns the next replicas on cut-off nodes that the leader treats as lost, so that they are replaced.
    /// It is called once a second and returns a hundredth of them. The highest priority comes first, then the oldest
    /// service.</summary>
    /// <param name="state">The state of the cluster.</param>
    /// <param name="silenceOf">Returns how long a node has been silent, by the id of the node.</param>
    public static IEnumerable<Replica> Next(ClusterState state, Func<string, Silence> silenceOf)
    {
        var all = Held(state, cutOff: true, silenceOf, PatienceMs).Select(r => (Replica: r, Service: state.Services.GetValueOrDefault(r.ServiceId)))
            .OrderByDescending(r => r.Service?.Spec.Priority).ThenBy(r => r.Service?.CreatedMs).ThenBy(r => r.Replica.Id, StringComparer.Ordinal).ToList();
        return all.Take((all.Count + ShareOfRound - 1) / ShareOfRound).Select(r => r.Replica);
    }

    private static IEnumerable<Replica> Held(ClusterState state, bool cutOff, Func<string, Silence> silenceOf, long patienceMs) =>
        from node in state.Nodes.Values
        where node.Status == NodeStatus.NodeDown && node.CutOff == cutOff
        let silentMs = silenceOf(node.Id).Ms
        where silentMs >= patienceMs
        from replica in state.ReplicasOn(node.Id).All.Values
        where replica.IsLive() && NodeRules.IsHeld(replica, node)
            && (!replica.Spec.IsFenced() || silentMs >= StableIdentity.GoneAfterMs(replica.Spec))
            && (!NodeRules.WaitsForNode(replica) || silentMs >= SilenceLimits.Of(state).JobLostMs)
            && !LeaseExtensions.Outstanding(state, replica, node).Any()
        select replica;
}

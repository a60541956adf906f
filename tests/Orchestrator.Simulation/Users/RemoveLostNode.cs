using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Users;

/// <summary>Runs <c>orc node rm --force</c>. The user does that only for a machine that is off for good.</summary>
internal sealed class RemoveLostNode(string nodeId) : UserAction
{
    /// <summary>Follows the advice for each replica that waits for a silent standby, or for its long lease.</summary>
    public static IEnumerable<UserAction> OfHeldReplicas(SimulatedCluster cluster) =>
        cluster.Log.Newest.Replicas.Values
            .Where(replica => replica.IsLive() && cluster.Machine(replica.NodeId)?.IsLostForGood == true
                && (LeaseExtensions.SilentExtender(cluster.Log.Newest, replica) is not null
                    || HoldsRemoval(cluster.Log.Newest, replica)))
            .Select(replica => replica.NodeId).Union(FindUnreturnedOwners(cluster)).Order(StringComparer.Ordinal)
            .Select(id => new RemoveLostNode(id));

    /// <summary>Follows the advice for each drain that waits for a former standby, which may have newer files.
    /// </summary>
    public static IEnumerable<UserAction> OfHeldDrains(SimulatedCluster cluster) =>
        cluster.Log.Newest.Volumes.Values.SelectMany(volume => volume.Copies)
            .Where(copy => cluster.Log.Newest.Nodes.GetValueOrDefault(copy.NodeId).IsDraining())
            .Select(copy => copy.Standby?.Comparison?.UnseenId ?? "")
            .Where(id => cluster.Log.Newest.Nodes.ContainsKey(id) && cluster.Machine(id)?.IsLostForGood == true)
            .Distinct().Order(StringComparer.Ordinal).Select(id => new RemoveLostNode(id));

    public override string Text => $"remove node {nodeId} by force";

    public override string Subject => $"record of {nodeId}";

    public override bool Replaces(UserAction other) =>
        other.Subject.EndsWith($" of {nodeId}", StringComparison.Ordinal);

    public override IEnumerable<Operation> Preparations(ClusterState state) => Operations(state).SkipLast(1);

    public override Operation? ToOperation(ClusterState state) => Operations(state) is [.., var last] ? last : null;

    public override bool IsDone(ClusterState state) => !state.Nodes.ContainsKey(nodeId);

    // A restored cluster refuses their failover, and names this command.
    private static IEnumerable<string> FindUnreturnedOwners(SimulatedCluster cluster) =>
        StandbyGroups.Of(cluster.Log.Newest).Where(each => LeaseRecalls.FindUnknownLease(each) is not null)
            .Select(each => each.OwnerId).Where(id => cluster.Machine(id)?.IsLostForGood == true);

    private static bool HoldsRemoval(ClusterState state, Replica replica) =>
        replica.Spec.IsDefault(DefaultKeys.Fence) && state.Services[replica.ServiceId].Removing;

    private IReadOnlyList<Operation> Operations(ClusterState state) =>
        state.Nodes.GetValueOrDefault(nodeId) is { Status: not NodeStatus.NodeReady } node
            ? NodeRemoval.Operations(state, node, force: true)
            : [];
}

using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Nodes;

/// <summary>
/// Decides when replicas on silent nodes are marked as orphaned, so that the cluster replaces them. After a large
/// failure, only a few of them are marked in each round. Each new leader creates its own object, and only one call may
/// run at a time.
/// </summary>
internal sealed class GivingUp(TimeProvider time)
{
    private static readonly TimeSpan s_round = TimeSpan.FromSeconds(1);

    private long _lastRound = time.GetTimestamp();

    public IReadOnlyList<Operation> Next(ClusterState state, Func<string, Silence> silenceOf)
    {
        if (state.Nodes.Values.All(n => n.Status != NodeStatus.NodeDown))
            return [];
        var gone = LostReplicas.Gone(state, silenceOf);
        if (time.GetElapsedTime(_lastRound) >= s_round)
        {
            _lastRound = time.GetTimestamp();
            gone = gone.Concat(LostReplicas.Next(state, silenceOf));
        }
        return [.. gone.Select(r => new Operation { OrphanReplica = new() { ReplicaId = r.Id } })];
    }
}

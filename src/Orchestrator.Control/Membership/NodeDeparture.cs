using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Membership;

/// <summary>
/// Removes a node when its own machine asks for it (<c>orcd leave</c>). The same change first marks the node as down,
/// because a node with replicas cannot be removed while it is up. So its agent must have stopped before.
/// </summary>
internal sealed class NodeDeparture(ReplicatedStore store, Proposals proposals)
{
    /// <exception cref="Grpc.Core.RpcException">The node must not be removed.</exception>
    public async Task RunAsync(Caller caller, LeaveClusterRequest request, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var state = store.State;
        // A missing node was removed before, or this request is a repeated one whose first answer was lost. Then there
        // is nothing to do.
        if (!state.Nodes.TryGetValue(caller.Id, out var node))
            return;
        if (!request.Force && NodeRemoval.Obstacle(state, node) is { } obstacle)
            throw Refusals.Precondition(obstacle);
        var silence = new NodeStatusChange { NodeId = caller.Id, Status = NodeStatus.NodeDown };
        var change = new Change
        {
            Operations =
            {
                new Operation { SetNodeStatus = silence },
                NodeRemoval.Operations(state, node, request.Force),
            },
        };
        var result = request.CheckOnly
            ? ApplyWithoutProposing(state, change) : await proposals.ProposeAsync(change, caller.Actor, cancellation);
        if (result.Refusal is { } refusal)
            throw Refusals.Of(refusal);
    }

    private ChangeResult ApplyWithoutProposing(ClusterState state, Change change)
    {
        proposals.Clock.Stamp(change);
        return state.Apply(change, state.Revision + 1, state.Term).Result;
    }
}

using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Trust;

/// <summary>Proposes changes of join tokens, administrators and revocations.</summary>
internal sealed class AccessProposals(ReplicatedStore store, Proposals proposals)
{
    public long NowMs => proposals.NowMs;

    /// <summary>Commits a change, and returns the new state of the cluster.</summary>
    /// <exception cref="Grpc.Core.RpcException">The change is refused.</exception>
    public async Task<ClusterState> ProposeAsync(ChangeAccess change, Caller caller, CancellationToken cancellation)
    {
        var operation = new Operation { ChangeAccess = change };
        var result = await proposals.ProposeAsync(operation, "", caller.Actor, cancellation);
        return result.Refusal is null ? store.State : throw Refusals.Of(result.Refusal);
    }
}

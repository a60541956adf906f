using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Trust;

/// <summary>Proposes changes of join tokens, administrators and revocations.</summary>
internal sealed class AccessProposals(ReplicatedStore store, Proposals proposals)
{
    public long NowMs => proposals.NowMs;

    /// <summary>Adds the record of a context file, or moves its end. Below format level 8, its name has none yet.
    /// </summary>
    public async Task PutContextAsync(Login context, Caller caller, CancellationToken cancellation)
    {
        if (store.State.FormatLevel >= FormatLevel.Eighth)
            await proposals.CommitAsync(caller, cancellation, new ChangeAccounts { PutContext = context });
    }

    /// <summary>Commits a change, and returns the new state of the cluster.</summary>
    /// <exception cref="Grpc.Core.RpcException">The change is refused.</exception>
    public async Task<ClusterState> ProposeAsync(ChangeAccess change, Caller caller, CancellationToken cancellation)
    {
        var operation = new Operation { ChangeAccess = change };
        var result = await proposals.ProposeAsync(operation, "", caller.Actor, cancellation);
        return result.Refusal is null ? store.State : throw Refusals.Of(result.Refusal);
    }
}

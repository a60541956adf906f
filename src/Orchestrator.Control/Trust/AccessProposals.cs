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
            await proposals.CommitAsync(caller, cancellation, new ChangeAccounts { PutIssued = context });
    }

    /// <summary>Returns the operation that records the maker of a credential, for the same change.</summary>
    public IEnumerable<Operation> Record(LoginKind kind, string name, Caller caller)
    {
        var issued = IssuedRecords.Create(kind, name, caller.AsMaker(store.State), NowMs);
        if (store.State.FormatLevel >= FormatLevel.Eighth)
            yield return new Operation { ChangeAccounts = new ChangeAccounts { PutIssued = issued } };
    }

    /// <summary>Commits a change, and returns the new state of the cluster.</summary>
    /// <exception cref="Grpc.Core.RpcException">The change is refused.</exception>
    public async Task<ClusterState> ProposeAsync(
        ChangeAccess change, Caller caller, CancellationToken cancellation, params IEnumerable<Operation> further)
    {
        await proposals.CommitAsync(caller.Actor, cancellation, further.Prepend(new() { ChangeAccess = change }));
        return store.State;
    }
}

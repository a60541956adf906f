using Orchestrator.Control.Membership;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;

namespace Orchestrator.Control.Access;

/// <summary>
/// Ends the open calls of revoked certificates, tokens and roles. If the certificate in this server's context file was
/// revoked, writes a new file, so that root can always use the cluster. It does the same after each step of a rotation
/// of the CA.
/// </summary>
internal sealed class RevocationWatch(ReplicatedStore store, OpenCalls calls, Upkeep upkeep)
{
    public async Task RunAsync(CancellationToken cancellation)
    {
        var state = store.State;
        // Clients whose certificates are already revoked may have connected before this method began.
        await calls.EndRevokedAsync(cancellation);
        while (true)
        {
            var (known, step) = (state.Access.Revocations, state.Cluster?.AuthorityStep);
            var accounts = state.Accounts;
            state = await store.WaitForRevisionAfterAsync(state.Revision, cancellation);
            var isSame = ReferenceEquals(known, state.Access.Revocations) && step == state.Cluster?.AuthorityStep;
            if (!isSame && state.Cluster is { } cluster)
                upkeep.TryRenewIfDue(cluster);
            if (!isSame || !ReferenceEquals(accounts, state.Accounts))
                await calls.EndRevokedAsync(cancellation);
        }
    }
}

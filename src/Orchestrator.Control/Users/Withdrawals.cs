using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Users;

/// <summary>Commits the changes that take rights away, and names what rests afterwards. The caller's own token or
/// context goes on, because nobody could otherwise revoke the founder of a cluster and then adopt the rest.</summary>
internal sealed class Withdrawals(ReplicatedStore store, Proposals proposals)
{
    public Task<IReadOnlyList<string>> CommitAsync(
        Caller caller, CancellationToken cancellation, params IEnumerable<ChangeAccounts> changes) =>
        CommitAsync(caller, [.. changes.Select(change => new Operation { ChangeAccounts = change })], cancellation);

    /// <returns>The warnings for the caller.</returns>
    public async Task<IReadOnlyList<string>> CommitAsync(
        Caller caller, List<Operation> operations, CancellationToken cancellation)
    {
        var (before, warnings) = (store.State, new List<string>());
        if (FindOwn(caller, Try(before, operations)) is { IsOrphan: true } own)
        {
            var spare = new ChangeAccounts { SetMaker = new SetMaker { Ids = { own.Id } } };
            operations.Add(new Operation { ChangeAccounts = spare });
            warnings.Add($"you use {caller.Name}, so it goes on; replace it if {own.CreatedBy} may have a copy");
        }
        warnings.AddRange(Orphans.WarningsOf(before, Try(before, operations), proposals.NowMs));
        caller.DryRun?.Warnings.Add(warnings);
        await proposals.CommitAsync(caller.Actor, cancellation, operations);
        return warnings;
    }

    private static Login? FindOwn(Caller caller, ClusterState state) => caller.AsMaker(state) switch
    {
        { Kind: LoginKind.Token } token => state.Accounts.Logins.GetValueOrDefault(token.Id),
        { Kind: LoginKind.Context } context when state.Access.FindOfContext(context) is null =>
            state.Accounts.FindContext(context),
        _ => null,
    };

    // A refusal is left to the real change, which also writes its audit record.
    private ClusterState Try(ClusterState state, IEnumerable<Operation> operations) => state.Apply(
        new Change { NowMs = proposals.NowMs, Operations = { operations } }, state.Revision + 1, state.Term).State;
}

using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Stacks;

/// <summary>Refuses an apply that no longer fits its plan. The state machine checks the revision again.
/// </summary>
internal sealed class ExpectedApplies(ReplicatedStore store)
{
    /// <summary>Checks the revision first, because the other errors of an outdated file would mislead.</summary>
    public async Task CheckAsync(ApplyStackRequest request, Caller caller, CancellationToken cancellation)
    {
        if (!request.HasExpectedRevision || request.Spec is null)
            return;
        await store.ReadBarrierAsync(cancellation);
        Check(store.State, request, null, caller);
    }

    public void Check(ApplyStackRequest request, ResolvedStack stack, Caller caller) =>
        Check(store.State, request, stack.Spec, caller);

    // A retry finds the revision that its first attempt has made, and must still get the first answer.
    private static void Check(ClusterState state, ApplyStackRequest request, StackSpec? resolved, Caller caller)
    {
        if (state.HasAnswered(Proposals.IdOf(request.RequestId, caller.Actor)))
            return;
        if (request.HasExpectedRevision
            && StackEdits.Check(state, request.Spec.Name, request.ExpectedRevision) is { } changed)
            throw Refusals.Of(changed);
        if (resolved is not null && StackEdits.CheckImages(state, resolved, request.ExpectedImages) is { } moved)
            throw Refusals.Of(moved);
    }
}

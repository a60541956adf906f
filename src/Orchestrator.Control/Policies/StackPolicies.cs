using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Policies;

/// <summary>Lists and changes the permits and quotas of stacks.</summary>
internal sealed class StackPolicies(ReplicatedStore store, Proposals proposals)
{
    public async Task<ListPoliciesResponse> ListAsync(Nothing _, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var stacks = store.State.Accounts.Policies.Keys.Where(stack => caller.Rights.Has(Right.View, stack));
        return new() { Policies = { stacks.Select(StatusOf) } };
    }

    public async Task<PolicyStatus> UpdateAsync(
        UpdatePolicyRequest request, Caller caller, CancellationToken cancellation)
    {
        caller.Actor.Call?.Stack = request.Stack;
        var early = request.Allow.FirstOrDefault(permit => Permits.PreviewKinds.ContainsKey(permit.Split(':')[0]));
        if (early is not null && store.State.FormatLevel < FormatLevel.Fourth)
            throw Refusals.Precondition(LevelErrors.TooEarly($"the permit {early}"));
        await proposals.CommitAsync(caller, cancellation, new ChangeAccounts { UpdatePolicy = request });
        return StatusOf(request.Stack);
    }

    private PolicyStatus StatusOf(string stack) =>
        new()
        {
            Policy = store.State.Accounts.PolicyOf(stack),
            Used = StackUse.Of(store.State, stack, withPreviews: true).Total,
        };
}

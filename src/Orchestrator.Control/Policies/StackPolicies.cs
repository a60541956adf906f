using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Oci;

namespace Orchestrator.Control.Policies;

/// <summary>Lists and changes the permits, quotas and demands of stacks.</summary>
internal sealed class StackPolicies(ReplicatedStore store, Proposals proposals, Leader leader)
{
    public async Task<ListPoliciesResponse> ListAsync(Nothing _, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var stacks = store.State.Accounts.Policies.Keys
            .Where(stack => stack == StackDemands.AllStacks || caller.Rights.Has(Right.View, stack));
        return new() { Policies = { stacks.Select(StatusOf) } };
    }

    public async Task<PolicyStatus> UpdateAsync(
        UpdatePolicyRequest request, Caller caller, CancellationToken cancellation)
    {
        caller.Actor.Call?.Stack = request.Stack;
        var consent = new Consent(request.Accept);
        Normalize(request, store.State.Accounts.PolicyOf(request.Stack));
        if (request.Demands is not null)
            return await DemandAsync(request, consent, caller, cancellation);
        var (change, withdrawn) = (ChangeOf(request), await FindWithdrawnAsync(request, cancellation));
        change.Operations.Add(withdrawn.Select(
            each => new Operation { ChangeAccounts = new ChangeAccounts { WithdrawPermits = each } }));
        var passed = await proposals.PassAsync(change, caller.Actor, Consent.None, cancellation);
        if (passed.Result.Refusal is { } refusal)
            throw Refusals.Of(refusal);
        var status = new PolicyStatus(StatusOf(request.Stack)) { Warnings = { passed.Warnings } };
        status.Warnings.Add(withdrawn.Select(each =>
            $"service {each.ServiceId} stops, because {WithdrawnPermits.Explain(request.Stack, each.Permits[0])}"));
        if ((request.HasReplicas || request.HasNanoCpus || request.HasMemoryBytes) && status.Policy.Quota is { } quota)
            status.Warnings.Add(StackUse.Of(store.State, request.Stack).FindConflicts(quota));
        return status;
    }

    public async Task<PolicyStatus> PlanAsync(UpdatePolicyRequest request, Caller _, CancellationToken cancellation)
    {
        var status = await DescribeDemandAsync(request, cancellation);
        var findings = await proposals.Gate.FindAsync(ChangeOf(request), ChangeFacts.None, cancellation);
        status.Warnings.Add(ChangeGate.WarningsOf(findings, Consent.None));
        return status;
    }

    private async Task<List<WithdrawPermits>> FindWithdrawnAsync(UpdatePolicyRequest request, CancellationToken stop)
    {
        if (request.Deny.Count == 0)
            return [];
        await store.ReadBarrierAsync(stop);
        var state = store.State;
        var after = state.Apply(ChangeOf(request), state.Revision + 1, state.Term).State;
        var images = leader.Current?.Sessions.Images.Nodes.Values.SelectMany(node => node.Images) ?? [];
        Need? FindImageNeed(string stack, ServiceSpec spec) =>
            ImageScope.Create(after, stack, images, ImageReference.Complete).NeedToUse(
                "image", ImageReference.Complete(spec.Container.Image), spec.Container.PullPolicy == "never");
        var withdrawn = WithdrawnPermits.Find(state, after, request.Stack, FindImageNeed).ToList();
        return withdrawn.Count == 0 || state.FormatLevel >= FormatLevel.Eighth ? withdrawn
            : throw Refusals.Precondition(
                $"service {withdrawn[0].ServiceId} uses this permission, and a server of an earlier release would not "
                + "stop it; finish `orc upgrade`, or first apply the stack without what needs the permission");
    }

    private async Task<PolicyStatus> DescribeDemandAsync(UpdatePolicyRequest request, CancellationToken cancellation)
    {
        if (request.Demands is null)
            throw Refusals.Invalid("demands is missing");
        if (request is { Stack: StackDemands.AllStacks, Demands.HasExempt: true })
            throw Refusals.Invalid("only a single stack can be exempt");
        await store.ReadBarrierAsync(cancellation);
        var (state, change) = (store.State, ChangeOf(request));
        var (after, result) = state.Apply(change, state.Revision + 1, state.Term);
        if (result.Refusal is not null)
            throw Refusals.Of(result.Refusal);
        return new DemandPlan(state, after, request.Stack).Describe();
    }

    private async Task<PolicyStatus> DemandAsync(
        UpdatePolicyRequest request, Consent consent, Caller caller, CancellationToken cancellation)
    {
        var status = await DescribeDemandAsync(request, cancellation);
        var passed = await proposals.PassAsync(ChangeOf(request), caller.Actor, consent, cancellation);
        status.Revision = passed.Revision;
        status.Warnings.Add(passed.Warnings);
        return status;
    }

    // An earlier release has stored permits as they were typed, so such a one is taken back in that spelling.
    private static void Normalize(UpdatePolicyRequest request, StackPolicy known)
    {
        for (var i = 0; i < request.Allow.Count; i++)
            request.Allow[i] = Permits.Normalize(request.Allow[i]);
        for (var i = 0; i < request.Deny.Count; i++)
            if (!known.Permits.Contains(request.Deny[i]))
                request.Deny[i] = Permits.Normalize(request.Deny[i]);
    }

    private static Change ChangeOf(UpdatePolicyRequest request) => new Change
    {
        Operations = { new Operation { ChangeAccounts = new ChangeAccounts { UpdatePolicy = request } } },
    };

    private PolicyStatus StatusOf(string stack) =>
        new()
        {
            Policy = store.State.Accounts.PolicyOf(stack),
            Used = StackUse.Of(store.State, stack, withPreviews: true).Total,
        };
}

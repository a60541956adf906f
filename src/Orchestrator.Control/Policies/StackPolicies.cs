using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Policies;

/// <summary>Lists and changes the permits, quotas and demands of stacks.</summary>
internal sealed class StackPolicies(ReplicatedStore store, Proposals proposals)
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
        var early = request.Allow.FirstOrDefault(permit => Permits.PreviewKinds.ContainsKey(permit.Split(':')[0]));
        if (early is not null && store.State.FormatLevel < FormatLevel.Fourth)
            throw Refusals.Precondition(LevelErrors.TooEarly($"the permit {early}"));
        var change = new ChangeAccounts { UpdatePolicy = request };
        if (request.Demands is not null)
            return await DemandAsync(change, caller, cancellation);
        await proposals.CommitAsync(caller, cancellation, change);
        return StatusOf(request.Stack);
    }

    private async Task<PolicyStatus> DemandAsync(ChangeAccounts change, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        proposals.NeedLevel(FormatLevel.Fourth, "demands");
        CheckNodes(store.State, change);
        var revision = await proposals.CommitAsync(caller, cancellation, change);
        var (state, status) = (store.State, StatusOf(change.UpdatePolicy.Stack));
        var services = state.Services.Values.Where(service => service.IsUnder(status.Policy.Stack)).ToList();
        status.Replacing.Add(services.Where(s => s.SpecRevision == revision).Select(s => s.Id));
        status.Warnings.Add(
            from run in services
            where run.Run is not null && !run.IsEndedRun() && !state.Accounts.DemandsOn(run.Stack).AreMetBy(run.Spec)
            select $"the run {run.Id} goes on with less isolation; `orc service rm {run.Id}` ends it");
        status.Warnings.Add(status.Replacing.SelectMany(id => IsolationFindings.Warnings(state, state.Services[id])));
        return status;
    }

    // The rollout of a demand cannot be undone by the stack's own people, so it must not begin without any chance.
    private static void CheckNodes(ClusterState state, ChangeAccounts change)
    {
        var trial = new Change { Operations = { new Operation { ChangeAccounts = change } } };
        var after = state.Apply(trial, state.Revision + 1, state.Term).State;
        foreach (var service in after.Services.Values.Where(s => s.SpecRevision == after.Revision && !s.Stopped))
            if (IsolationFindings.FindNoNode(after, service.Stack, service.Spec) is { } reason
                && IsolationFindings.FindNoNode(state, service.Stack, state.Services[service.Id].Spec) is null)
                throw Refusals.Precondition(
                    $"service {service.Id}: with this demand, {reason}; prepare a node, or first run "
                    + $"`orc stack stop {service.Stack}`");
            else if (IsolationFindings.FindStrandedOwner(after, service) is { } stranded)
                throw Refusals.Precondition(
                    $"service {service.Id}: with this demand, {stranded}; first run `orc stack stop {service.Stack}`");
    }

    private PolicyStatus StatusOf(string stack) =>
        new()
        {
            Policy = store.State.Accounts.PolicyOf(stack),
            Used = StackUse.Of(store.State, stack, withPreviews: true).Total,
        };
}

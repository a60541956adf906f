using Orchestrator.Model.State;

namespace Orchestrator.Model.Policies;

/// <summary>Changes the permits and quotas of stacks, and enforces the quotas.</summary>
internal static class PolicyChanges
{
    /// <summary>The update of a stack that is being renamed also holds for its new name.</summary>
    public static Refusal? Update(Draft draft, UpdatePolicyRequest update)
    {
        if (UpdateOne(draft, update) is { } refusal)
            return refusal;
        if (draft.Stack(update.Stack)?.RenamedTo is not { Length: > 0 } name || draft.Stack(name) is not null)
            return null;
        var copy = new UpdatePolicyRequest(update) { Stack = name };
        copy.Deny.Clear();
        copy.Deny.Add(update.Deny.Intersect(draft.Accounts.PolicyOf(name).Permits));
        return UpdateOne(draft, copy);
    }

    private static Refusal? UpdateOne(Draft draft, UpdatePolicyRequest update)
    {
        var known = draft.Accounts.PolicyOf(update.Stack);
        if (FindError(update, known, draft.Level) is { } error)
            return Refuse.Invalid(error);
        var demands = draft.Level >= FormatLevel.Fourth ? update.Demands : null;
        if (demands is not null && DemandChanges.FindError(demands, draft.Level) is { } malformed)
            return Refuse.Invalid(malformed);
        var replacesCount = draft.Level >= FormatLevel.Fifth && update.Allow.Any(IsCount);
        var kept = known.Permits.Where(permit => !replacesCount || !IsCount(permit));
        var next = new StackPolicy
        {
            Stack = update.Stack, Quota = Merge(known.Quota ?? new(), update),
            Permits = { kept.Union(update.Allow).Except(update.Deny).Order(StringComparer.Ordinal) },
            Demands = demands is null ? known.Demands
                : DemandChanges.Merge(known.Demands ?? new Demands(), demands, draft.Level),
        };
        var others = draft.Accounts.Policies.Remove(next.Stack);
        var isEmpty = next is { Quota: null, Demands: null, Permits.Count: 0 };
        draft.Accounts = draft.Accounts with { Policies = isEmpty ? others : others.Add(next.Stack, next) };
        return demands is null ? null : DemandChanges.Follow(draft, next.Stack);
    }

    /// <summary>Refuses an operation that has raised a stack's use above its quota. The check is part of the change, so
    /// that two calls at once cannot both take the rest.</summary>
    public static Refusal? CheckQuota(ClusterState before, Draft after, Change change, Operation operation)
    {
        // The leader scales only within the maximum of autoscaling, which is counted already.
        if (change.Term != 0 || StackOf(operation) is not { } stack
            || after.Accounts.Policies.GetValueOrDefault(PreviewNames.RootOf(stack))?.Quota is not { } quota)
            return null;
        var use = new StackUse(stack, after.Services, before.Nodes.Values, before.Cluster);
        return use.FindExcess(quota, StackUse.Of(before, stack)) is { } excess ? Refuse.Forbidden(excess) : null;
    }

    /// <summary>Notes the rollouts that a user with fewer rights than the cluster's owner has set up.</summary>
    public static void NoteConfined(Draft draft, Change change, Operation operation)
    {
        if (draft.Level < FormatLevel.Fourth || change.Actor?.Confined != true || operation.PutStack is null)
            return;
        var stack = StackOf(operation);
        foreach (var service in draft.Services.Where(s => s.Stack == stack && s.Revision == draft.Revision).ToList())
            if (service.Rollout is { Confined: false })
                draft.Put(new Service(service) { Rollout = new Rollout(service.Rollout) { Confined = true } });
    }

    private static bool IsCount(string permit) => permit.StartsWith("previews:", StringComparison.Ordinal);

    // Scripts for earlier releases allow the new number, and then deny the old one.
    private static bool IsReplaced(string permit, StackPolicy known, int level) =>
        level >= FormatLevel.Fifth && IsCount(permit) && known.Permits.Any(IsCount);

    private static string? StackOf(Operation operation) => operation switch
    {
        { PutStack: { } put } => put.Spec.Name,
        { ScaleService: { } scale } => ServiceIds.StackOf(scale.ServiceId),
        { SteerRollout: { } steer } => ServiceIds.StackOf(steer.ServiceId),
        { StartRun: { } start } => start.ServiceId.Length > 0 ? ServiceIds.StackOf(start.ServiceId) : start.Stack,
        _ => null,
    };

    private static string? FindError(UpdatePolicyRequest update, StackPolicy known, int level) =>
        (DemandChanges.IsForAllStacks(update, level) ? null : AccountRules.StackError(update.Stack))
        ?? update.Allow.Select(permit => Permits.FindError(permit, level)).FirstOrDefault(error => error is not null)
        ?? update.Deny.Except(known.Permits).Where(p => !IsReplaced(p, known, level))
            .Select(p => $"stack {known.Stack} has no permit '{p}'").FirstOrDefault()
        ?? (update is { Replicas: < 0 } or { NanoCpus: < 0 } or { MemoryBytes: < 0 }
            ? "a quota must be 0 (no limit) or more"
            : known.Permits.Count + update.Allow.Count > Permits.Most ? $"a stack may have {Permits.Most} permits"
            : null);

    private static Quota? Merge(Quota known, UpdatePolicyRequest update)
    {
        var quota = new Quota
        {
            Replicas = update.HasReplicas ? update.Replicas : known.Replicas,
            NanoCpus = update.HasNanoCpus ? update.NanoCpus : known.NanoCpus,
            MemoryBytes = update.HasMemoryBytes ? update.MemoryBytes : known.MemoryBytes,
        };
        return quota.CalculateSize() > 0 ? quota : null;
    }
}

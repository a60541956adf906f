using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Images;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Networks;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Replicas;
using Orchestrator.Model.Restoring;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Validation;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Stacks;

internal static class StackChanges
{
    public static Refusal? Put(Draft draft, PutStack put)
    {
        if (put.Spec is not { } spec)
            return Refuse.Invalid("stack: spec is missing");
        if (SpecRules.Check(spec) is { Count: > 0 } errors)
            return Refuse.Invalid(string.Join("; ", errors));
        if (StackDemands.Check(draft, spec.Name, spec.Services) is { } conflict)
            return conflict;
        if (StackEdits.Check(draft, put) is { } outdated)
            return outdated;
        var known = draft.Stack(spec.Name);
        if (put.ExpectedRevision != 0 && !IsAsExpected(known, put))
            return Refuse.Conflict($"stack {spec.Name}: it is at revision {known?.Revision ?? 0}, not {put.ExpectedRevision}: somebody changed it meanwhile; "
                + "look at the plan again");
        spec = UpdateRecords.Refresh(spec, draft.Service, put.Reverts);
        if (put is { Reverts: false, AppliedBy.Length: > 0 })
            StackHistories.NoteRunning(draft, spec.Name, StackHistories.TakesScale(draft, spec));
        // Otherwise the history would give the scaling to this rollback, and its reversal would undo that, too.
        else if (put is { Failure: null, AppliedBy.Length: > 0 } && StackHistories.TakesScale(draft, spec))
            StackHistories.NoteRunning(draft, spec.Name, withScale: true);
        var reverted = put.Reverts ? ServicesOf(draft, spec.Name) : [];
        if (SecretChanges.PutOf(draft, put) is { } refusal)
            return refusal;
        if (put.ChecksVolumeNames && draft.Level >= FormatLevel.Second
            && VolumeOwners.Refuse(draft, spec, known?.Spec) is { } taken)
            return taken;
        if ((StackRenames.CheckVolumes(draft, spec.Name) ?? VolumeRenames.Follow(draft, spec)) is { } renamed)
            return renamed;
        var former = StackRenames.End(draft, put);
        draft.Put(RecordOf(draft, put, spec, known, former));
        if (put.AppliedBy.Length > 0 && draft.Level >= FormatLevel.Third)
            StackHistories.Add(draft, known, draft.Stack(spec.Name)!, put);
        if (put.Reverts && draft.Level >= FormatLevel.Fourth)
            foreach (var service in spec.Services)
                Rollouts.ReturnWithStack(draft, spec.Name, StackDemands.Raise(draft, spec.Name, service), put.Failure);
        var unstarted = FindUnstarted(draft, put);
        RemoveUnlisted(draft, spec);
        HostnameChanges.Inherit(draft, spec);
        if ((PutNetworks(draft, spec) ?? PutServices(draft, spec, unstarted)) is { } obstacle)
            return obstacle;
        UpdateRecords.Inherit(draft, spec, former?.Name ?? spec.Name);
        UpdateRecords.NoteRevert(draft, reverted);
        Rollouts.NoteUndone(draft, reverted);
        SkipJobs(draft, put);
        if (draft.Level >= FormatLevel.Eighth)
            Handovers.Plan(draft, spec.Name);
        Adoption.Claim(draft, spec.Name);
        PathFindings.Put(draft, put);
        PreviewChanges.ReleaseCertificates(draft, known);
        return null;
    }

    public static Refusal? Remove(Draft draft, string name)
    {
        var hadUnclaimed = Unclaimed.RemoveStack(draft, name);
        if (draft.Stack(name) is null && hadUnclaimed)
            return null;
        if (draft.Stack(name) is not { } stack)
            return Refuse.NotFound($"stack {name}: there is no such stack");
        // The previews have their data and their rights from this stack, so they must not outlive it.
        foreach (var preview in draft.Stacks.Where(other => other.Preview?.Parent == name).ToList())
            Remove(draft, preview.Name);
        foreach (var service in ServicesOf(draft, name))
            ServiceChanges.StartRemoval(draft, service);
        draft.RemoveStack(name);
        LastingSecrets.Follow(draft, stack);
        ProjectTraces.Leave(draft, stack);
        draft.Put(name, history: null);
        PreviewChanges.NoteEnd(draft, stack);
        PreviewChanges.ReleaseCertificates(draft, stack);
        return null;
    }

    public static Refusal? Expire(Draft draft, string name) =>
        draft.Stack(name)?.Preview?.EndsMs <= draft.NowMs ? Remove(draft, name) : null;

    /// <param name="former">The stack whose place this one takes after a rename.</param>
    private static Stack RecordOf(Draft draft, PutStack put, StackSpec spec, Stack? known, Stack? former) => new Stack
    {
        Name = spec.Name, CreatedMs = known?.CreatedMs ?? draft.NowMs, UpdatedMs = draft.NowMs, Spec = spec.Clone(),
        MadeOfParts = put.Parts.Count > 0 ? known?.MadeOfParts != false : put.Reverts && known?.MadeOfParts == true,
        Series = StackHistories.ContinueSeries(known, put, draft.NowMs),
        Preview = PreviewChanges.RecordAfter(draft, known, put),
        Origins = { ApplyOrigins.After(draft, known, put) },
        Project = draft.Level >= FormatLevel.Fifth ? put.Project ?? (known ?? former)?.Project : null,
        RenamedTo = known?.RenamedTo ?? "", FormerNames = { StackRenames.NamesAfter(known, former) },
        DockerSpecs = { draft.Level >= FormatLevel.Fourth ? KeepDockerSpecs(known, put) : [] },
        Questions = { draft.Level < FormatLevel.Eighth ? (known ?? former)?.Questions ?? [] : [] },
        Holders = { put.Holders?.Data ?? known?.Holders ?? [] }, Pulled = { (known ?? former)?.Pulled ?? [] },
        Proof = known?.Proof,
    };

    // Updates of images do not count for an apply, because it keeps their digests.
    private static bool IsAsExpected(Stack? stack, PutStack put) => put.ExpectedRevision == stack?.Revision
        || (!put.CountsUpdates && stack is { RevisionBeforeUpdates: > 0 }
            && put.ExpectedRevision >= stack.RevisionBeforeUpdates && put.ExpectedRevision < stack.Revision);

    // An apply of the whole stack may have changed a password, whose old value must not stay in such a spec.
    private static Dictionary<string, string> KeepDockerSpecs(Stack? known, PutStack put) => put.DockerSpecs
        .UnionBy(put.Parts.Count > 0 ? known?.DockerSpecs ?? [] : [], sent => sent.Key)
        .IntersectBy(put.Spec.Services.Select(service => service.Name), sent => sent.Key).ToDictionary();

    private static void SkipJobs(Draft draft, PutStack put)
    {
        foreach (var name in put.SkippedJobs)
            if (draft.Service(ServiceIds.Of(put.Spec.Name, name)) is { Rollout: { } rollout } job)
                draft.Put(new Service(job) { Rollout = new Rollout(rollout) { Skipped = true } });
    }

    private static List<Service> ServicesOf(Draft draft, string stack) => draft.Services.Where(s => s.Stack == stack).ToList();

    private static void RemoveUnlisted(Draft draft, StackSpec spec)
    {
        var listed = spec.Services.Select(s => s.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var service in ServicesOf(draft, spec.Name)
            .Where(s => s is { Run: null, Removing: false } && !listed.Contains(s.Name)))
            ServiceChanges.StartRemoval(draft, service);
    }

    private static Refusal? PutNetworks(Draft draft, StackSpec spec)
    {
        foreach (var network in spec.Networks.OrderBy(n => n.Name, StringComparer.Ordinal))
            if (NetworkChanges.Put(draft, spec.Name, network) is { } refusal)
                return refusal;
        return null;
    }

    // An edit starts nothing that is stopped, and its new services are stopped only in a stopped stack.
    private static HashSet<string> FindUnstarted(Draft draft, PutStack put)
    {
        var edited = put.IsEdit ? put.Spec.Services.Select(service => service.Name) : [];
        if (put.IsEdit && draft.Level >= FormatLevel.Seventh && !StackStops.IsStopped(draft, put.Spec.Name))
            edited = edited.Where(name => draft.Service(ServiceIds.Of(put.Spec.Name, name)) is not null);
        return [.. put.Unstarted, .. edited];
    }

    private static Refusal? PutServices(Draft draft, StackSpec spec, HashSet<string> unstarted)
    {
        foreach (var service in spec.Services.OrderBy(s => s.Name, StringComparer.Ordinal))
            if (ServiceChanges.Put(draft, spec.Name, service, starts: !unstarted.Contains(service.Name))
                is { } refusal)
                return refusal;
        return spec.Services.Select(s => PublishedPorts.AnyConflict(draft, spec.Name, s))
            .FirstOrDefault(r => r is not null);
    }
}

using Orchestrator.Control.Calls;
using Orchestrator.Control.Images;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Policies;
using Orchestrator.Control.Rehearsals;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Images;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Stacks;

/// <summary>Plans, applies, rolls back and removes stacks.</summary>
internal sealed class StackCalls(
    ReplicatedStore store, Proposals proposals, ImageResolver images, StackResolver resolver, ServerParts parts)
{
    private readonly ExpectedApplies _expected = new(store);

    public Task<PlanStackResponse> PlanAsync(PlanStackRequest request, Caller caller, CancellationToken cancellation) =>
        PlanAsync(request, ApplyWay.Cli, caller, cancellation);

    public async Task<PlanStackResponse> PlanAsync(
        PlanStackRequest request, ApplyWay way, Caller caller, CancellationToken cancellation)
    {
        var hints = new ImageHints([], request.FromRegistry, request.Unbuilt)
        {
            KeepsStored = request.KeepsStored, IsText = way == ApplyWay.Text,
            Held = ImageHints.HoldOf(request.Spec, request.Digests),
            Scope = await ReadScopeAsync(request.Spec, request.Scope, request.Project, cancellation),
        };
        var stack = await ResolveAsync(
            request.Spec, request.Files, hints, request.Preview, request.Project?.WrittenKeys, caller, cancellation);
        stack = (stack with { IsEdit = request.KeepsStored }).With(request.Project);
        var findings = await proposals.Gate.FindAsync(TrialOf(stack, caller), stack.Facts, cancellation);
        var followed = new FollowedStacks(proposals);
        var actions = await followed.PlanAsync(stack, request.Unbuilt, findings, caller, cancellation);
        var placement = PlacementPreview.Of(stack.State, stack.Spec, stack.Files.Found, stack.Holders);
        foreach (var action in actions.Where(a => a.Kind == "service"))
            action.Placement.AddRange(placement.GetValueOrDefault(action.Name, []));
        return new()
        {
            Resolved = stack.Spec, Actions = { actions }, Files = stack.Files, Preview = stack.PlannedPreview,
            Risks = { findings.Where(each => each.Weight == FindingWeight.Risk).Select(each => each.ToRisk()) },
            Warnings = { findings.Select(finding => FollowedStacks.DescribeInPlan(finding, caller)) },
            Revision = StackEdits.RevisionOf(stack.State, stack.Spec.Name),
            ProjectMatch = ProjectTraces.Match(
                stack.State.Stacks.GetValueOrDefault(stack.Spec.Name)?.Project, request.Project),
            Images =
            {
                stack.Spec.Services.ExceptBy(request.Unbuilt, service => service.Name)
                    .ToDictionary(service => service.Name, service => service.Container.ImageDigest),
            },
        };
    }

    public Task<ApplyStackResponse> ApplyAsync(
        ApplyStackRequest request, Caller caller, CancellationToken cancellation) =>
        ApplyAsync(request, ApplyWay.Cli, null, caller, cancellation);

    /// <param name="text">The encrypted text that the cluster keeps, if the spec comes from one.</param>
    public async Task<ApplyStackResponse> ApplyAsync(
        ApplyStackRequest request, ApplyWay way, Secret? text, Caller caller, CancellationToken cancellation)
    {
        await _expected.CheckAsync(request, caller, cancellation);
        var stack = await ResolveAsync(request, way, text, caller, cancellation);
        if (stack.Files.Needed.Count == 0)
        {
            _expected.Check(request, stack, caller);
            return await CommitAsync(FollowedStacks.Check(stack, caller), request.RequestId, caller, cancellation);
        }
        // Nothing was applied, so the call needs no audit record.
        caller.Actor.Call = null;
        return new() { Files = stack.Files };
    }

    /// <summary>Does all the work of an apply that comes before its findings.</summary>
    public async Task<ResolvedStack> ResolveAsync(
        ApplyStackRequest request, ApplyWay way, Secret? text, Caller caller, CancellationToken cancellation)
    {
        await images.WaitForReportsAsync(request.BuiltImages, cancellation);
        var hints = new ImageHints(request.BuiltImages, request.FromRegistry, [])
        {
            KeepsStored = request.KeepsStored, IsText = way == ApplyWay.Text,
            Held = ImageHints.HoldOf(request.Spec, request.Digests),
            Scope = await ReadScopeAsync(request.Spec, request.Scope, request.Project, cancellation),
        };
        var stack = await ResolveAsync(
            request.Spec, request.Files, hints, request.Preview, request.Project?.WrittenKeys, caller, cancellation);
        stack = stack with
        {
            Way = way,
            Consent = new Consent(request.Accept),
            IsEdit = request.KeepsStored,
            Rehearses = request.Rehearses,
            RehearsalLimit = Watches.LimitOf(request.RehearsalTimeoutMs),
            // The kept services must not undo a change that has come since they were read.
            ExpectedEdit = request.HasExpectedRevision ? request.ExpectedRevision : hints.Scope?.Revision,
        };
        return stack.Keep(text).With(request.Project);
    }

    /// <summary>Returns the change whose findings an apply would have.</summary>
    public Change TrialOf(ResolvedStack stack, Caller caller) => new Change
    {
        NowMs = proposals.NowMs, Operations = { stack.Renames, new Operation { PutStack = PutOf(stack, caller) } },
    };

    public async Task<ApplyStackResponse> RevertAsync(
        RevertStackRequest request, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var (state, consent) = (store.State, new Consent(request.Accept));
        var (moment, unsaved) = request.WithData
            ? SavedMoment.Choose(AppliesOf(state, request.Stack), request.Number) : (null, "");
        if (unsaved.Length > 0)
            throw Refusals.Precondition(unsaved);
        var target = EarlierApplies.Choose(
            state, AppliesOf(state, request.Stack), moment?.Programs.Number ?? request.Number);
        var apply = target.Apply
            ?? throw (target.NeedsChoice ? Refusals.Precondition(target.Obstacle) : Refusals.NotFound(target.Obstacle));
        var plan = new WayBack(state, apply) { OpensRoutes = request.OpensRoutes }.Plan();
        var stack = ResolveReturn(state, apply, plan, caller) with { Consent = consent, Moment = moment };
        return await CommitAsync(stack, request.RequestId, caller, cancellation);
    }

    /// <summary>Checks a way back with the rights of the caller.</summary>
    public ResolvedStack ResolveReturn(ClusterState state, StackApply apply, ReturnPlan plan, Caller caller)
    {
        if (plan.Obstacle is { } obstacle)
            throw Refusals.Precondition($"{obstacle}; `orc rollback {apply.Stack}/` lets you decide");
        caller.Actor.Call?.Action += $" to apply {apply.Number}";
        var (spec, confinement) = (plan.Spec, resolver.Confine(caller, state));
        var shared = confinement.FindSharedPaths(spec);
        PrivateFiles.Move(
            spec, path => confinement.MayReadOnNodes(path) || shared.Contains(path), confinement.FindUntouched(spec));
        confinement.Check(spec);
        StackResolver.Validate(new PutStack { Spec = spec, Reverts = true }, state);
        var stack = new ResolvedStack(spec, state, [], new())
        {
            Return = plan, EarlierOrigin = apply.Origin, TextVersion = apply.TextVersion,
        };
        return stack.Remark(FindingKind.Rollback, plan.Notes)
            .Remark(FindingKind.GitSource, GitRuns.FindComing(state, spec.Name));
    }

    public async Task<RemoveStackResponse> RemoveAsync(
        RemoveStackRequest request, Caller caller, CancellationToken cancellation)
    {
        if (caller.DryRun is { } dryRun)
            StackRemoval.AddKept(store.State, request.Name, dryRun);
        var remove = new Operation { RemoveStack = new RemoveStack { Name = request.Name } };
        var result = await proposals.ProposeAsync(remove, request.RequestId, caller.Actor, cancellation);
        return result.Refusal is null ? new() { Revision = result.Revision } : throw Refusals.Of(result.Refusal);
    }

    public async Task<StackHome> GetHomeAsync(GetStackHomeRequest request, Caller _, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        return FollowedStacks.HomeOf(store.State, request.Stack);
    }

    public async Task<Stack> RenameAsync(RenameStack request, Caller caller, CancellationToken cancellation)
    {
        if (StackRenames.FindObstacle(await store.ReadAsync(caller, cancellation), request) is { } obstacle)
            throw Refusals.Precondition(obstacle);
        caller.Actor.Call?.Stack = request.Name;
        await proposals.CommitAsync(caller.Actor, cancellation, new Operation { RenameStack = request });
        return new Stack { Name = request.Name, RenamedTo = request.To == request.Name ? "" : request.To };
    }

    public async Task<StackHistory> ListAppliesAsync(
        ListAppliesRequest request, Caller _, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var (state, applies) = (store.State, AppliesOf(store.State, request.Stack));
        return new StackHistory
        {
            Applies = { EarlierApplies.Describe(state, applies) },
            LaterChanges = { EarlierApplies.DescribeSince(state, applies[^1]) },
        };
    }

    public Confinement Confine(Caller caller, ClusterState state) => resolver.Confine(caller, state);

    public static IReadOnlyList<StackApply> AppliesOf(ClusterState state, string name) => EarlierApplies.Of(
        state, state.Stacks.GetValueOrDefault(name)
            ?? throw Refusals.NotFound($"stack {name}: there is no such stack"));

    public async Task<ApplyStackResponse> CommitAsync(
        ResolvedStack stack, string requestId, Caller caller, CancellationToken cancellation)
    {
        var actions = stack.Plan();
        caller.Actor.Call?.Action += ": " + string.Join(", ", actions.Where(a => a.Verb != PlannedVerb.Unchanged)
            .Select(a => $"{a.Verb.ToString().ToLowerInvariant()} {a.Kind} {a.Name}").DefaultIfEmpty("no changes"));
        var made = images.RecordMade(stack.Spec.Services, stack.State);
        var change = new Change
        {
            RequestId = requestId,
            Operations = { stack.Renames, new Operation { PutStack = PutOf(stack, caller) }, made },
        };
        change.Operations.Add(stack.Restarted.Select(service => RestartOf(service, stack, caller)));
        change.Operations.Add(stack.Scope?.Sequels ?? []);
        var consent = stack.Consent with { Facts = stack.Facts with { RestoresData = stack.Moment is not null } };
        var guard = new ReleaseGuard(parts, stack, caller, made);
        change.Operations.Add(await guard.PrepareAsync(change, actions, consent, cancellation));
        var passed = stack.Moment is null ? await proposals.PassAsync(change, caller.Actor, consent, cancellation)
            : await ReturnWithDataAsync(stack, change, consent, caller, cancellation);
        return new()
        {
            DataSteps = { stack.Moment is { } moment ? [moment.Describe(proposals.NowMs)] : guard.Steps },
            Revision = passed.Revision, Actions = { actions }, Warnings = { passed.Warnings }, Files = stack.Files,
            Kept = { stack.Scope?.Kept.Keys ?? [] },
            Resolved = StackDemands.Raise(
                store.State, UpdateRecords.Refresh(stack.Spec, store.State.Services.GetValueOrDefault, stack.Reverts)),
            Preview = store.State.Stacks.GetValueOrDefault(stack.Spec.Name) is { Preview: not null } preview
                ? new PreviewStatus(PreviewStatuses.Of(store.State, preview))
                {
                    Rewrites = { stack.PlannedPreview?.Rewrites ?? [] },
                }
                : null,
        };
    }

    private async Task<PassedChange> ReturnWithDataAsync(
        ResolvedStack stack, Change change, Consent consent, Caller caller, CancellationToken cancellation)
    {
        caller.Actor.Call?.Action += ", with its data";
        var trial = new Change { NowMs = proposals.NowMs, Operations = { change.Operations } };
        await proposals.Gate.CheckAsync(trial, consent, cancellation);
        var work = await parts.Leader.CurrentAsync(cancellation);
        return await new SavedDataReturn(parts, work, stack.Spec.Name, stack.Moment!)
            .RunAsync(change.Operations, consent, caller.Actor, cancellation);
    }

    private async Task<ScopedApply?> ReadScopeAsync(
        StackSpec? spec, ApplyScope? scope, ProjectFacts? project, CancellationToken cancellation)
    {
        var inactive = project?.Inactive ?? [];
        if (spec is null || (scope is null && inactive.Count == 0))
            return null;
        await store.ReadBarrierAsync(cancellation);
        var scoped = scope is null ? ScopedApply.BesideProfiles(store.State, spec, inactive)
            : new ScopedApply(store.State, spec, scope, inactive);
        return scoped?.FindError() is { } error ? throw Refusals.Invalid(error) : scoped;
    }

    private async Task<ResolvedStack> ResolveAsync(
        StackSpec? spec, ProjectOffer? offer, ImageHints hints, PreviewOptions? preview, WrittenKeys? written,
        Caller caller, CancellationToken cancellation)
    {
        if (hints.Scope is { } scope)
            (spec, offer) = (scope.Merge(), scope.Reduce(offer));
        var stack = await FollowedStacks.ResolveAsync(hints, spec, store.State, caller, held =>
            resolver.ResolveAsync(spec, offer, held, caller, cancellation, options: preview, written: written));
        return (stack with { Scope = hints.Scope })
            .Remark(FindingKind.KeptServices, hints.Scope?.DescribeOrphans() ?? []);
    }

    private Operation RestartOf(Service service, ResolvedStack stack, Caller caller)
    {
        Confine(caller, stack.State).CheckStart(service.Id);
        var restart = new SteerRollout { ServiceId = service.Id, Verb = RolloutVerb.RolloutRestart };
        return new Operation { SteerRollout = restart };
    }

    private static PutStack PutOf(ResolvedStack stack, Caller caller)
    {
        var put = new PutStack
        {
            Spec = stack.Spec, Secrets = { stack.Contents }, ChecksVolumeNames = true, AppliedBy = caller.Name,
            ExpectedRevision = stack.State.Stacks.GetValueOrDefault(stack.Spec.Name)?.Revision ?? 0,
            Parts = { stack.Parts }, Reverts = stack.Reverts, FoundPaths = { stack.Files.Found },
            DockerSpecs = { stack.DockerSpecs }, Origin = stack.Reverts ? stack.EarlierOrigin : caller.Login?.Run,
            Preview = stack.Preview, PreviewData = stack.PreviewData, Project = stack.Project,
            TextVersion = stack.TextVersion, HomePermits = { stack.HomePermits }, Holders = stack.Holders,
            Unstarted = { stack.Scope?.Unstarted ?? [] }, RotatedSecret = stack.RotatedSecret,
            Way = stack.Way, IsEdit = stack.IsEdit,
        };
        if (stack.ExpectedEdit is { } expected)
            put.ExpectedEdit = expected;
        if (stack.Return is { } plan)
            put.MergeFrom(new PutStack
            {
                SkippedJobs = { plan.SkippedJobs }, IsPartial = plan.IsPartial, Failure = plan.Failure,
                Unstarted = { plan.Unstarted },
            });
        // Docker's clients send a stack in parts, and expect each service to go back by itself.
        else if (stack is { Parts.Count: 0, State.FormatLevel: >= FormatLevel.Eighth }
            && !PreviewNames.IsPreview(stack.Spec.Name))
            put.RollbackRights = caller.Rights.OwnsCluster ? RollbackRights.Owner : RollbackRights.Deployer;
        put.CountsUpdates = stack.Return?.CountsUpdates == true;
        return put;
    }
}

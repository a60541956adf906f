using Orchestrator.Control.Calls;
using Orchestrator.Control.Images;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Validation;

namespace Orchestrator.Control.Stacks;

/// <summary>Changes a stack one object at a time, as Docker's clients do.</summary>
internal sealed class StackParts(ReplicatedStore store, Proposals proposals, StackResolver resolver, StackCalls stacks)
{
    private const int Locks = 64, DockerSpecLengthMost = 64 << 10;

    // Each change rewrites the whole stack, so two at once would refuse or undo each other.
    private readonly SemaphoreSlim[] _locks = [.. Enumerable.Range(0, Locks).Select(_ => new SemaphoreSlim(1))];

    public async Task<ApplyStackResponse> ApplyAsync(
        ApplyStackPartRequest request, Caller caller, CancellationToken stop)
    {
        // The first try holds no lock, because a registry that hangs would block all other changes.
        var early = await ResolveAsync(await ReadAsync(stop), request, caller, stop);
        return await ChangeAsync(early.Part.Spec.Name, async state =>
        {
            var resolved = early.Fits(state) ? early : await ResolveAsync(state, request, caller, stop);
            return await stacks.CommitAsync(
                Merge(store.State, resolved, request, caller), request.RequestId, caller, stop);
        }, stop);
    }

    public Task<RemoveStackResponse> RemoveAsync(
        RemoveStackPartRequest request, Caller caller, CancellationToken stop) =>
        ChangeAsync(request.Stack, async state =>
        {
            var (operations, refusal) = new PartRemoval(state, request, caller.Name).Decide();
            var result = refusal is not null ? throw Refusals.Of(refusal) : await proposals.ProposeAsync(
                new Change { RequestId = request.RequestId, Operations = { operations } }, caller.Actor, stop);
            return result.Refusal is null ? new RemoveStackResponse { Revision = result.Revision }
                : throw Refusals.Of(result.Refusal);
        }, stop);

    /// <summary>Resolves only the sent objects, so that the other services keep their images and secrets.</summary>
    private async Task<ResolvedPart> ResolveAsync(
        ClusterState state, ApplyStackPartRequest request, Caller caller, CancellationToken stop)
    {
        var sent = Accept(request);
        StackMerge.KeepUnlistedSecrets(state, sent);
        // Ports are chosen in the whole stack, because the part does not show those of the other services.
        var merged = StackMerge.Add(state, sent);
        var ports = FreePorts.Choose(merged, state);
        var part = await resolver.ResolveAsync(
            StackMerge.Extract(merged, sent), null, ImageHints.None, caller, stop, isPart: true);
        return new(
            part.Remark(FindingKind.Ports, ports) with { Parts = StackMerge.NamesOf(sent) },
            RevisionOf(state, sent.Name));
    }

    private ResolvedStack Merge(ClusterState state, ResolvedPart resolved, ApplyStackPartRequest request, Caller caller)
    {
        var spec = resolved.Part.Spec;
        if (!resolved.Fits(state))
            throw Refusals.Precondition($"update out of sequence: stack {spec.Name} has changed meanwhile; try again");
        CheckServices(request, state);
        if (request.KeepsVersions)
            StackMerge.KeepVersions(state, spec);
        var whole = StackMerge.Add(state, spec);
        RecordedPlatforms.Link(state, whole);
        resolver.Confine(caller, state).Check(whole);
        StackResolver.Validate(whole, state, [.. resolved.Part.Contents]);
        var sent = request.DockerSpecs.IntersectBy(spec.Services.Select(service => service.Name), each => each.Key)
            .Where(each => each.Value.Length <= DockerSpecLengthMost);
        return resolved.Part with
        {
            Spec = whole,
            State = state,
            DockerSpecs = sent.ToDictionary(),
            Consent = new Consent(request.Accept),
        };
    }

    private static ulong RevisionOf(ClusterState state, string stack) =>
        state.Stacks.GetValueOrDefault(stack)?.Revision ?? 0;

    private static void CheckServices(ApplyStackPartRequest request, ClusterState state)
    {
        foreach (var (name, revision) in request.ExpectedServices)
            if ((state.Services.GetValueOrDefault($"{request.Spec.Name}/{name}")?.SpecRevision ?? 0) != revision)
                throw Refusals.Precondition($"update out of sequence: service {name} has changed meanwhile; try again");
    }

    private static StackSpec Accept(ApplyStackPartRequest request)
    {
        var sent = request.Spec?.Clone() ?? new();
        if (StackMerge.NamesOf(sent).Count is 0 or > SpecRules.ServicesMax)
            throw Refusals.Invalid(
                $"stack {sent.Name}: a part needs 1 to {SpecRules.ServicesMax} services, networks, secrets or configs");
        StackResolver.CheckDefaults(sent);
        // Only the secrets that the stack has already may keep their versions.
        foreach (var secret in sent.Secrets)
            secret.Version = "";
        return sent;
    }

    private async Task<T> ChangeAsync<T>(string stack, Func<ClusterState, Task<T>> change, CancellationToken stop)
    {
        var turn = _locks[(uint)StringComparer.Ordinal.GetHashCode(stack) % Locks];
        await turn.WaitAsync(stop);
        try
        {
            return await change(await ReadAsync(stop));
        }
        finally
        {
            turn.Release();
        }
    }

    private async Task<ClusterState> ReadAsync(CancellationToken stop)
    {
        await store.ReadBarrierAsync(stop);
        return store.State;
    }

    /// <param name="Revision">The revision of the stack from which the part has its ports and secrets.</param>
    private sealed record ResolvedPart(ResolvedStack Part, ulong Revision)
    {
        public bool Fits(ClusterState state) => RevisionOf(state, Part.Spec.Name) == Revision;
    }
}

using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Ordering;
using Orchestrator.Control.ProjectFiles;
using Orchestrator.Control.Sealing;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Validation;

namespace Orchestrator.Control.Api;

internal sealed class Stacks(
    ReplicatedStore store, Proposals proposals, Images images, StackFiles files, Func<DataKey> key, Leader leader)
{
    // The pause between two messages to a client that watches a stack. Such a client needs to see the progress, but not
    // every change.
    private static readonly TimeSpan s_watchPause = TimeSpan.FromMilliseconds(20);

    public async Task<PlanStackResponse> PlanAsync(PlanStackRequest request, CancellationToken cancellation)
    {
        var hints = new ImageHints([], request.FromRegistry, request.Unbuilt);
        var (resolved, _, state, warnings) = await ResolveAsync(request.Spec, hints, cancellation);
        var sent = await files.ResolveAsync(resolved, request.Files, state, cancellation);
        var (actions, placement) = (StackPlan.Compute(state, resolved), PlacementPreview.Of(state, resolved));
        foreach (var action in actions.Where(a => a.Kind == "service"))
            action.Placement.AddRange(placement.GetValueOrDefault(action.Name, []));
        return new PlanStackResponse
        {
            Resolved = resolved, Actions = { actions }, Warnings = { warnings, sent.Warnings }, Files = sent.Answer,
        };
    }

    public async Task<ApplyStackResponse> ApplyAsync(
        ApplyStackRequest request, Caller caller, CancellationToken cancellation)
    {
        await images.WaitForReportsAsync(request.BuiltImages, cancellation);
        var hints = new ImageHints(request.BuiltImages, request.FromRegistry, []);
        var (resolved, contents, state, warnings) = await ResolveAsync(request.Spec, hints, cancellation);
        var sent = await files.ResolveAsync(resolved, request.Files, state, cancellation);
        if (sent.Answer.Needed.Count > 0)
            return new ApplyStackResponse { Files = sent.Answer };
        (contents, warnings) = ([.. contents, .. sent.Contents], [.. warnings, .. sent.Warnings]);
        var actions = StackPlan.Compute(state, resolved);
        var expected = state.Stacks.GetValueOrDefault(resolved.Name)?.Revision ?? 0;
        var put = new Operation { PutStack = new PutStack { Spec = resolved, ExpectedRevision = expected, Secrets = { contents }, ChecksVolumeNames = true } };
        var change = new Change
        {
            RequestId = request.RequestId, Operations = { put, images.RecordMade(resolved.Services, state) },
        };
        var result = await proposals.ProposeAsync(change, caller.Actor, cancellation);
        if (result.Refusal is not { } refusal)
            return new ApplyStackResponse
            {
                Revision = result.Revision, Actions = { actions }, Warnings = { warnings }, Resolved = resolved,
                Files = sent.Answer,
            };
        throw refusal.Kind == RefusalKind.Conflict && store.State.Stacks.GetValueOrDefault(resolved.Name)?.Revision != expected
            ? new RpcException(new Status(StatusCode.Aborted, refusal.Message))
            : Refusals.Of(refusal);
    }

    public async Task<RemoveStackResponse> RemoveAsync(
        RemoveStackRequest request, Caller caller, CancellationToken cancellation)
    {
        var remove = new Operation { RemoveStack = new RemoveStack { Name = request.Name } };
        var result = await proposals.ProposeAsync(remove, request.RequestId, caller.Actor, cancellation);
        return result.Refusal is null ? new RemoveStackResponse { Revision = result.Revision } : throw Refusals.Of(result.Refusal);
    }

    public static ListStacksResponse List(ClusterState state) => new() { Stacks = { state.Stacks.Values } };

    /// <summary>
    /// Sends the state of a stack until the caller disconnects or this server stops leading. Without the second
    /// condition, a server that is cut off would send an outdated state for ever.
    /// </summary>
    public async Task WatchAsync(string stack, IServerStreamWriter<WatchStackResponse> responses, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        await store.ReadBarrierAsync(stop.Token);
        await SendChangesAsync(stack, responses, stop.Token);
    }

    private async Task SendChangesAsync(string stack, IServerStreamWriter<WatchStackResponse> responses,
        CancellationToken cancellation)
    {
        var state = store.State;
        WatchStackResponse? sent = null;
        while (true)
        {
            var seen = Seen(state, stack);
            var revision = seen.Revision;
            // The revision is ignored in this comparison, because every change of the cluster raises it, even if it
            // does not concern the stack.
            seen.Revision = sent?.Revision ?? 0;
            if (!seen.Equals(sent))
            {
                seen.Revision = revision;
                await responses.WriteAsync(seen, cancellation);
                sent = seen;
            }
            await Task.Delay(s_watchPause, cancellation);
            state = await store.WaitForRevisionAfterAsync(state.Revision, cancellation);
        }
    }

    internal static WatchStackResponse Seen(ClusterState state, string stack)
    {
        var services = state.Services.Values.Where(s => s.Stack == stack && s.Run is null).ToList();
        return new WatchStackResponse
        {
            Revision = state.Revision,
            Exists = state.Stacks.ContainsKey(stack),
            StackRevision = state.Stacks.GetValueOrDefault(stack)?.Revision ?? 0,
            Services = { services.Select(s => Services.StatusOf(state, s)) },
            Replicas = { services.SelectMany(s => state.ReplicasOf(s.Id).All) },
        };
    }

    private async Task<(StackSpec Resolved, IReadOnlyList<Secret> Contents, ClusterState State, IReadOnlyList<string> Warnings)> ResolveAsync(
        StackSpec? spec, ImageHints hints, CancellationToken cancellation)
    {
        if (spec is null)
            throw Refusals.Invalid("stack: spec is missing");
        var resolved = spec.Clone();
        TimeZones.Resolve(resolved);
        var chosen = FreePorts.Choose(resolved, store.State);
        if (StackValidation.Validate(resolved, store.State) is { Count: > 0 } errors)
            throw Refusals.Invalid(string.Join("\n", errors));
        var warnings = await images.ResolveAsync(resolved, store.State, cancellation, hints: hints);
        await store.ReadBarrierAsync(cancellation);
        var state = store.State;
        LevelRules.Reduce(resolved, state.FormatLevel);
        KeptVolumes.Resolve(state, resolved);
        warnings = [.. warnings, .. PartedData.Warnings(state, resolved)];
        var contents = StackSecrets.Seal(resolved, state, key);
        byte[] Open(string version) => key().Open(contents.FirstOrDefault(s => s.Version == version) ?? state.Secrets[version])
            ?? throw Refusals.Precondition(
                "a secret of this stack cannot be read, because it was encrypted with a key that this server does not "
                + "have");
        OptionSecrets.Check(resolved, Open);
        if (AcmeSettings.Of(state).ErrorFor(resolved) is { } error)
            throw Refusals.Precondition(error);
        var taken = leader.Current?.Sessions.Machines.TakenPortsOf(resolved, state) ?? [];
        return (resolved, contents, state, [.. chosen, .. warnings, .. RouteCertificates.Check(resolved, Open, TimeProvider.System.GetUtcNow()), .. taken]);
    }
}

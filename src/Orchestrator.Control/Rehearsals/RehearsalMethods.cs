using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Previews;
using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Previews;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Rehearsals;

/// <summary>The methods and the loop that start stacks from their backups.</summary>
internal static class RehearsalMethods
{
    public static void Bind(MethodBinder api, ServerParts parts)
    {
        api.Unary<RestoreAsPreviewRequest, ApplyStackResponse>(
            "Api/RestoreAsPreview", (request, caller, stop) => RestoreAsync(parts, request, caller, stop));
        api.Unary<RehearseBackupsRequest, RehearseBackupsResponse>(
            "Api/RehearseBackups", async (request, _, cancellation) =>
            {
                var work = await BeginAsync(parts, request.Stack, cancellation);
                return await work.Get<ProofRuns>().ProveAsync(request.Stack, cancellation);
            });
    }

    public static void Lead(LeaderWork work)
    {
        var state = work.Store.State;
        // Nobody waits for the rehearsals and the rollbacks of the previous leader any more.
        List<Operation> leftovers =
        [
            .. from stack in state.Stacks.Values
               where stack.PreviewData?.Rehearsal is RehearsalKind.Proof or RehearsalKind.Release
               select RehearsalRun.RemovalOf(stack.Name),
            .. SavedDataReturn.FindStarts(state, _ => true),
        ];
        foreach (var operation in leftovers)
            work.AddFirstStep(stop => work.Proposals.ProposeAsync([operation], stop));
        work.AddLoopUnlessDrill("rehearsals of backups", work.Keep(new ProofRuns(work)).RunAsync);
    }

    private static async Task<LeaderWork> BeginAsync(ServerParts parts, string stack, CancellationToken stop)
    {
        var work = await parts.Leader.CurrentAsync(stop);
        await parts.Store.ReadBarrierAsync(stop);
        if (parts.Store.State.Stacks.GetValueOrDefault(stack) is not { Preview: null })
            throw Refusals.NotFound($"there is no stack '{stack}'; `orc stack ls` lists them");
        return parts.Store.State.FormatLevel >= FormatLevel.Eighth ? work
            : throw Refusals.Precondition(LevelErrors.TooEarly("a rehearsal"));
    }

    private static async Task<ApplyStackResponse> RestoreAsync(
        ServerParts parts, RestoreAsPreviewRequest request, Caller caller, CancellationToken stop)
    {
        var work = await BeginAsync(parts, request.Stack, stop);
        if (PreviewNames.FindError(request.Stack, request.Name) is { } error)
            throw Refusals.Invalid(error);
        var backups = new BackupRehearsal(work, request.Stack, request.AtMs);
        var rehearsal = await backups.PlanAsync(RehearsalKind.Restore, request.Name, stop);
        if (rehearsal.Obstacle is { } obstacle)
            throw Refusals.Precondition($"stack {request.Stack} cannot be restored as a preview: {obstacle}");
        if (backups.BackupMs < EndedNames.FirstShownMs(parts.Store.State, caller.Rights, request.Stack))
            throw Refusals.Denied("permission denied: these backups are from an earlier stack of the same name");
        var put = rehearsal.ToPut(caller.Name, request.LivesMs);
        put.Secrets.Add(PreviewSecrets.SealLogin(put.Spec, parts.Key()));
        var revision = await parts.Proposals.CommitAsync(caller.Actor, stop, new Operation { PutStack = put });
        var state = parts.Store.State;
        return new ApplyStackResponse
        {
            Revision = revision, Resolved = StackDemands.Raise(state, put.Spec), Warnings = { backups.Warnings },
            Kept = { put.Spec.Services.Select(service => service.Name).Except(rehearsal.Judged) },
            Preview = state.Stacks.TryGetValue(rehearsal.Stack, out var made) ? PreviewStatuses.Of(state, made) : null,
            DataSteps = { $"preview {rehearsal.Stack} gets the files of {RestorePlanText.TimeOf(backups.BackupMs)}" },
        };
    }
}

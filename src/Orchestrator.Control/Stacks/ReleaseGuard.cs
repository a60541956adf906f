using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Rehearsals;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Stacks;

/// <summary>Rehearses an apply if that is asked for, and saves the stack if its data may be converted.</summary>
/// <param name="made">The operations that record the images which nodes have built.</param>
internal sealed class ReleaseGuard(ServerParts parts, ResolvedStack stack, Caller caller, IReadOnlyList<Operation> made)
{
    private string Name => stack.Spec.Name;

    /// <summary>The sentences that tell the user what was done.</summary>
    public List<string> Steps { get; } = [];

    private bool IsRehearsed => stack.Rehearses || (GitRuns.FindRun(stack.State, caller.Login) is { IsRepair: false }
        && stack.State.Sources[caller.Login!.Run.Source].Settings.Rehearses);

    /// <summary>Returns the operations that must follow the apply.</summary>
    /// <exception cref="RpcException">The apply must not happen.</exception>
    public async Task<IEnumerable<Operation>> PrepareAsync(
        Change change, IReadOnlyList<PlannedAction> actions, Consent consent, CancellationToken stop)
    {
        if (stack.Rehearses && PreviewNames.IsPreview(Name))
            throw Refusals.Invalid("a preview is a copy itself, so --rehearse and --preview exclude each other");
        if (stack.Reverts || caller.DryRun is not null || PreviewNames.IsPreview(Name)
            || !stack.State.Stacks.ContainsKey(Name))
            return [];
        var rehearses = IsRehearsed && actions.Any(action => action.Verb != PlannedVerb.Unchanged);
        var database = SavePlan.FindConversion(stack.State, stack.Spec);
        if (!rehearses && database is null)
            return [];
        // A risk must stop the apply before the long work.
        await parts.Proposals.Gate.CheckAsync(
            new Change { NowMs = parts.Proposals.NowMs, Operations = { change.Operations } }, consent, stop);
        var work = await parts.Leader.CurrentAsync(stop);
        if (rehearses)
            await RehearseAsync(work, stop);
        return StackSaver.NoteOf(stack.State, Name, await SaveAsync(work, database, consent, stop));
    }

    private async Task RehearseAsync(LeaderWork work, CancellationToken stop)
    {
        if (stack.State.FormatLevel < FormatLevel.Eighth)
            throw Refusals.Precondition(LevelErrors.TooEarly("--rehearse"));
        var (result, steps) = await new ReleaseRehearsal(work, stack.Spec)
        {
            Preceding = made, Contents = stack.Contents, Limit = stack.RehearsalLimit,
        }.RunAsync(stop);
        var log = caller.Rights.Has(Right.Logs, Name) ? result.Log : [];
        if (!result.HasPassed)
            throw Refusals.Precondition(string.Join(
                '\n', [ReleaseRehearsal.Describe(result), .. log, $"stack {Name} is unchanged"]));
        Steps.AddRange(steps);
    }

    private async Task<DataSave?> SaveAsync(LeaderWork work, string? database, Consent consent, CancellationToken stop)
    {
        try
        {
            var save = await new StackSaver(work, Name).SaveAsync(stop);
            if (save is not null)
                Steps.Add(StackSaver.Describe(Name, save));
            return save;
        }
        catch (RpcException e) when (!stop.IsCancellationRequested)
        {
            var problem = $"{(database is null ? "the release" : $"the new image of service {database}")} may convert "
                + $"data that cannot be saved first: {e.Status.Detail}";
            var risk = new ChangeFinding(
                FindingKind.NoBackups, "", problem, "make room, or run `orc cluster backup schedule PLACE`",
                "`x-orc-backup: false` leaves a volume out")
            {
                Stack = Name,
            };
            ChangeGate.Require([risk.Identify("release")], consent);
            Steps.Add($"the data was not saved: {e.Status.Detail}");
            return null;
        }
    }
}

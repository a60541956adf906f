using Orchestrator.Model.Policies;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Sources;

/// <summary>Notes in a source what happens to its stacks. It runs just before the operation and in the same change, so
/// a run is marked if and only if its apply is stored.</summary>
internal static class SourceApplies
{
    public static Refusal? Note(Draft draft, Change change, Operation operation)
    {
        if (draft.Sources.IsEmpty || change.Actor is not { Kind: ActorKind.ActorPerson } actor)
            return null;
        OutdatePlans(draft, operation);
        KeepImages(draft, operation);
        if (StackOf(operation) is not { } name)
            return null;
        var origin = draft.Accounts.Logins.GetValueOrDefault(actor.Login)?.Run;
        if (origin?.Pull is not null)
            return PullPreviews.NoteApply(draft, origin, operation);
        if (draft.Sources.Values.FirstOrDefault(source => source.FindStack(name)?.Owned == true) is not { } known)
            return origin is null ? null : Refuse.Forbidden($"stack {name} does not follow the source any more");
        var edit = new SourceEdit(draft, known);
        if (origin is null)
            NotePerson(edit, edit.Source.FindStack(name)!, operation, actor.Name);
        else if (origin.Source != known.Name || edit.Source.FindRun(origin.Run) is not { } run
            || run.State != GitRunState.Deploying || operation.PutStack is not { } put)
            return Refuse.Forbidden($"this run may not change stack {name}");
        else if ((put.Reverts ? NoteRollback(edit, run, put) : NoteApply(edit, run, put.Spec)) is { } refusal)
            return refusal;
        return edit.Save();
    }

    private static string? StackOf(Operation operation) => operation switch
    {
        { PutStack.Spec: { } spec } => spec.Name,
        { RemoveStack: { } remove } => remove.Name,
        { SteerRollout: { Verb: RolloutVerb.RolloutUndo } undo } => ServiceIds.StackOf(undo.ServiceId),
        _ => null,
    };

    // Only the services know the updates of their images. A repair must not start an older program on their data.
    private static void KeepImages(Draft draft, Operation operation)
    {
        var name = StackOf(operation) ?? draft.Service(operation.RemoveService?.ServiceId ?? "")?.Stack;
        if (draft.Level < FormatLevel.Fifth || name is null
            || draft.Sources.Values.FirstOrDefault(source => source.FindStack(name)?.Spec is not null) is not { } known)
            return;
        var present = Drift.WithPresentImages(known.FindStack(name)!.Spec, draft.Service);
        if (present.Equals(known.FindStack(name)!.Spec))
            return;
        var edit = new SourceEdit(draft, known);
        edit.Source.FindStack(name)!.Spec = present;
        edit.Save();
    }

    // These changes leave the revision of the stack as it is, but an apply would undo them or roll them out.
    private static void OutdatePlans(Draft draft, Operation operation)
    {
        var id = operation.SteerRollout is { Verb: RolloutVerb.RolloutUndo } undo ? undo.ServiceId
            : operation.ScaleService?.ServiceId ?? operation.RemoveService?.ServiceId;
        if (draft.Level < FormatLevel.Fifth)
            return;
        if (id is not null && draft.Service(id) is { Run: null } service)
            OutdatePlans(draft, service.Stack);
        if (operation.PutSecret is { Replace: true, Secret: { } secret })
            foreach (var stack in draft.Stacks.Where(s => s.Spec.Secrets.Any(own => own.ExternalName == secret.Name)))
                OutdatePlans(draft, stack.Name);
    }

    private static void OutdatePlans(Draft draft, string stack)
    {
        bool IsPlan(GitRun run) => run.Stack == stack && run.BaseRevision > 0 && !run.HasEnded();
        if (draft.Sources.Values.FirstOrDefault(source => source.Runs.Any(IsPlan)) is not { } known)
            return;
        var edit = new SourceEdit(draft, known);
        foreach (var run in edit.Source.Runs.Where(IsPlan))
            run.BaseRevision = 0;
        edit.Save();
    }

    private static void NotePerson(SourceEdit edit, GitStack stack, Operation operation, string user)
    {
        if (operation.PutStack is not { Reverts: false })
        {
            stack.HeldBy = user;
            // An undo leaves the revision of the stack as it is, but it must keep the run from being repeated, too.
            edit.Source.LastCommitRunOf(stack.Name)?.Findings?.StackRevision = ulong.MaxValue;
            foreach (var run in edit.Source.Runs.Where(run => run.Stack == stack.Name && run is { IsRepair: true }))
                if (!run.HasEnded() && run.AppliedRevision == 0)
                    edit.End(run, GitRunState.Skipped, $"{user} has rolled back the stack");
            return;
        }
        // A directory that has never run must not reserve a name for the day on which somebody else uses it.
        var isUnused = SourceLayout.IsPattern(edit.Source.Settings) && stack.Deployed is null
            && edit.Draft.Stack(stack.Name) is null;
        if (!stack.Vanished && !isUnused)
            return;
        edit.Source.Stacks.Remove(stack);
        foreach (var run in edit.Source.Runs.Where(run => run.Stack == stack.Name && !run.HasEnded()))
            edit.End(run, GitRunState.Skipped, $"{user} has applied another stack of this name");
    }

    private static Refusal? NoteApply(SourceEdit edit, GitRun run, StackSpec spec)
    {
        var (draft, stack) = (edit.Draft, edit.Source.FindStack(run.Stack)!);
        if (run.AppliedRevision > 0)
            return Refuse.Conflict($"run {run.Number} has applied stack {run.Stack} already");
        if (edit.Owner.FindObstacle(edit.Source.Settings, run.Stack) is { } lack)
            return Refuse.Forbidden(lack);
        if (run.ApprovedBy.Length > 0 && run.BaseRevision != (draft.Stack(run.Stack)?.Revision ?? 0))
            return Refuse.Conflict($"stack {run.Stack} has changed since the approved plan");
        if (BringsBack(edit, run, spec))
            return Refuse.Conflict($"this commit gives the very stack that {stack.HeldBy} has rolled back; push a "
                + $"correction, or run `orc git deploy {run.Stack}`");
        StackHistories.NoteRunning(draft, run.Stack, withScale: !run.IsRepair && stack.Deployed is not null);
        // A source whose applies have all failed has nothing good to return to.
        if (draft.Histories.GetValueOrDefault(run.Stack)?.Applies is [.., var last] && !last.Spec.Equals(spec)
            && (last.Origin is null || stack.Deployed is not null))
            run.EarlierApply = FindSkipped(edit, last)?.EarlierApply ?? last.Number;
        if (draft.Level >= FormatLevel.Fifth)
            run.EndedHold = stack.HeldBy.Length > 0 ? stack.HeldBy
                : edit.Source.FindLeftFailure(run.Stack)?.EndedHold ?? "";
        (run.AppliedRevision, stack.HeldBy) = (draft.Revision, "");
        var paths = edit.Owner.Rights.OwnsCluster
            ? OwnPaths.Find(edit.Source, draft.Stack, draft.Accounts, spec, draft.Level) : [];
        return paths.Count == 0 ? null
            : PolicyChanges.Update(draft, new UpdatePolicyRequest { Stack = run.Stack, Allow = { paths } });
    }

    // A commit to other code in the same build context starts a run, too, but it corrects nothing.
    private static bool BringsBack(SourceEdit edit, GitRun run, StackSpec spec) =>
        edit.Draft.Level >= FormatLevel.Fifth && run is { AskedBy: "", ApprovedBy: "" }
        && edit.Source.FindStack(run.Stack) is { HeldBy.Length: > 0 } stack && spec.Equals(stack.Spec)
        && spec.Services.Any(next => edit.Draft.Service(ServiceIds.Of(spec.Name, next.Name)) is { Removing: false } now
            && now.Spec.Container.Image == next.Container.Image
            && now.Spec.Container.ImageDigest != next.Container.ImageDigest);

    // A run that has given way to this one was never up, so a rollback returns to what ran before both.
    private static GitRun? FindSkipped(SourceEdit edit, StackApply last) => edit.Source.Runs.LastOrDefault(run =>
        edit.Draft.Level >= FormatLevel.Fifth && run.Stack == last.Stack && run.AppliedRevision == last.Revision
        && run.HasLeftFailure() && run.EarlierApply > 0);

    private static Refusal? NoteRollback(SourceEdit edit, GitRun run, PutStack put)
    {
        if (!SourceSteps.MayRollBack(edit.Source, run, edit.Draft.Histories.GetValueOrDefault(run.Stack)))
            return Refuse.Conflict($"somebody has changed stack {run.Stack} meanwhile");
        (run.RolledBack, run.RolledBackPartly) = (true, put.IsPartial);
        edit.Source.FindStack(run.Stack)!.HeldBy = run.EndedHold;
        return null;
    }
}

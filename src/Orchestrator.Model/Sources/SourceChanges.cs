using Orchestrator.Model.State;

namespace Orchestrator.Model.Sources;

/// <summary>The operations on sources. The leader may send each of its own twice.</summary>
public static class SourceChanges
{
    /// <summary>The value of <see cref="GitSource.Accepted"/> that accepts any commit.</summary>
    public const string AnyCommit = "*";

    internal static Refusal? Apply(Draft draft, ChangeSource change)
    {
        if (draft.Level < FormatLevel.Fourth)
            return Refuse.Invalid(LevelErrors.TooEarly("Git sources"));
        if ((change.Add ?? change.Edit)?.Settings is { } settings
            && SourceRules.FindLevelError(settings, draft.Level) is { } early)
            return Refuse.Invalid(early);
        if (change.Add is { } added)
            return Add(draft, added);
        if (!draft.Sources.TryGetValue(change.Source, out var source))
            return Refuse.NotFound($"there is no source '{change.Source}'; `orc git ls` lists them");
        var edit = new SourceEdit(draft, source);
        return change.Remove is null ? Apply(edit, change) ?? edit.Save() : Remove(edit);
    }

    /// <summary>Returns a source as a restored cluster must have it. A pause or a rollback by hand may be newer than
    /// the backup, and the first poll would undo it.</summary>
    public static GitSource AfterRestore(GitSource source) =>
        source.Paused ? source : new GitSource(source) { Paused = true, PausedByRestore = true };

    private static Refusal? Apply(SourceEdit edit, ChangeSource change)
    {
        switch (change.KindCase)
        {
            case ChangeSource.KindOneofCase.Edit: return Update(edit, change.Edit);
            case ChangeSource.KindOneofCase.ReadHead: return new HeadChange(edit, change.ReadHead).Apply();
            case ChangeSource.KindOneofCase.ListPulls: return new PullChanges(edit).List(change.ListPulls);
            case ChangeSource.KindOneofCase.ReadPull: return new PullChanges(edit).Read(change.ReadPull);
            case ChangeSource.KindOneofCase.Pause: Pause(edit, change.Pause); return null;
            case ChangeSource.KindOneofCase.Accept: edit.Source.Accepted = change.Accept; return null;
            case ChangeSource.KindOneofCase.SetProblem: edit.SetProblem(change.SetProblem); return null;
            case ChangeSource.KindOneofCase.ClearProblem: edit.Source.Problem = null; return null;
            default: return new RunChanges(edit).Apply(change);
        }
    }

    private static Refusal? Add(Draft draft, GitSource added)
    {
        if (SourceRules.FindError(added.Name, added.Settings ?? new GitSettings()) is { } error)
            return Refuse.Invalid($"source: {error}");
        if (draft.Sources.ContainsKey(added.Name))
            return Refuse.Conflict($"a source {added.Name} exists already; choose another name with --name");
        if (draft.Sources.Count >= SourceRules.SourcesMost)
            return Refuse.Exhausted($"the cluster has {SourceRules.SourcesMost} sources; remove some");
        var edit = new SourceEdit(draft, added);
        (edit.Source.CreatedMs, edit.Source.SettingsRevision) = (draft.NowMs, draft.Revision);
        return ClaimSingle(edit) ?? edit.Save();
    }

    private static Refusal? Update(SourceEdit edit, GitSource next)
    {
        var (source, before) = (edit.Source, edit.Source.Settings);
        if (next.SettingsRevision != source.SettingsRevision)
            return Refuse.Conflict($"source {source.Name}: somebody has changed it meanwhile; try again");
        if (SourceRules.FindError(source.Name, next.Settings ?? new GitSettings()) is { } error)
            return Refuse.Invalid($"source {source.Name}: {error}");
        // A new secret for the webhook must neither stop a build nor replace a plan that somebody is reading.
        var readsAlike = before.Equals(next.Settings) && source.ReadRevision == source.SettingsRevision
            && source.Owner.Equals(next.Owner) && source.Keys.AgeRecipients.Equals(next.Keys.AgeRecipients)
            && source.VariableChanges == next.VariableChanges;
        source.VariableChanges = next.VariableChanges;
        source.Variables.Clear();
        source.Variables.Add(next.Variables);
        (source.Settings, source.Owner, source.Keys, source.Secrets) =
            (next.Settings, next.Owner, next.Keys, next.Secrets);
        (source.SettingsRevision, source.Problem) = (edit.Draft.Revision, null);
        source.ReadRevision = readsAlike ? source.SettingsRevision : source.ReadRevision;
        // Another branch does not build on the old one, and the user has chosen it.
        if ((before.Url, before.Branch, before.Tags) != (next.Settings!.Url, next.Settings.Branch, next.Settings.Tags))
            source.Accepted = AnyCommit;
        new PullChanges(edit).FollowSettings(before);
        if (!readsAlike)
            edit.Interrupt();
        return ClaimSingle(edit);
    }

    // The user learns of a name that is taken at once, and not only from the first commit.
    private static Refusal? ClaimSingle(SourceEdit edit)
    {
        var (source, settings) = (edit.Source, edit.Source.Settings);
        if (SourceLayout.IsPattern(settings) || source.FindStack(settings.Stack) is not null)
            return null;
        var stack = new GitStack { Name = settings.Stack, Directory = settings.Directory };
        source.Stacks.Add(stack);
        return StackClaims.Claim(edit.Draft, source, stack) is { } obstacle
            ? Refuse.Conflict($"source {source.Name}: {obstacle}") : null;
    }

    private static void Pause(SourceEdit edit, bool isPaused)
    {
        (edit.Source.Paused, edit.Source.PausedByRestore) = (isPaused, false);
        if (isPaused)
            edit.Interrupt();
    }

    private static Refusal? Remove(SourceEdit edit)
    {
        foreach (var run in edit.Source.Runs.Where(run => run.IsUnderWay()))
            edit.End(run, GitRunState.Skipped, "");
        edit.Draft.Sources = edit.Draft.Sources.Remove(edit.Source.Name);
        return null;
    }
}

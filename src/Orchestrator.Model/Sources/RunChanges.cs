namespace Orchestrator.Model.Sources;

/// <summary>The operations on the runs of a source.</summary>
internal sealed class RunChanges(SourceEdit edit)
{
    private const int AcceptedMost = 200, IdLengthMost = 32;

    private readonly GitSource _source = edit.Source;

    public Refusal? Apply(ChangeSource change) => change.KindCase switch
    {
        ChangeSource.KindOneofCase.Queue when PreviewNames.IsPreview(change.Queue.Stack) =>
            new PullChanges(edit).Repeat(change.Queue),
        ChangeSource.KindOneofCase.Queue => Queue(change.Queue),
        ChangeSource.KindOneofCase.Begin => Edit(change.Begin.Run, run => Begin(run, change.Begin)),
        ChangeSource.KindOneofCase.End => Edit(change.End.Run, run => End(run, change.End)),
        ChangeSource.KindOneofCase.Approve => Edit(change.Approve.Number, run => Approve(run, change.Approve)),
        ChangeSource.KindOneofCase.Plan => Edit(change.Plan.Number, run => NotePlan(run, change.Plan)),
        ChangeSource.KindOneofCase.Tell => Tell(change.Tell),
        ChangeSource.KindOneofCase.Note when edit.Draft.Level >= FormatLevel.Fifth =>
            Edit(change.Note.Number, run => Note(run, change.Note)),
        ChangeSource.KindOneofCase.Repeat when edit.Draft.Level >= FormatLevel.Fifth => Edit(change.Repeat, Repeat),
        _ => Refuse.Invalid("the change of the source is empty"),
    };

    private Refusal? Edit(int number, Func<GitRun, Refusal?> change) => _source.FindRun(number) is { } run
        ? change(run) : Refuse.NotFound($"source {_source.Name} has no run {number}");

    private Refusal? Queue(GitRun asked)
    {
        if (_source.Head is not { } head || _source.FindStack(asked.Stack) is not { Vanished: false } stack)
            return Conflict($"no commit with stack {asked.Stack} was read; `orc git show {_source.Name}` tells why");
        if (!stack.IsDeployable())
            return Conflict($"stack {stack.Name}: {stack.Obstacle}");
        if (_source.Paused)
            return Conflict($"it is paused; `orc git resume {_source.Name}` ends that");
        if (asked.IsRepair && FindRepairObstacle(stack, asked) is { } obstacle)
            return Conflict(obstacle);
        // A forced push may have removed the last good commit, so the head takes its place if it has the same files.
        var isHeadGood = _source.LastCommitRunOf(stack.Name)?.State == GitRunState.Succeeded;
        var run = edit.AddRun(stack.Name, asked.IsRepair && !isHeadGood ? stack.Deployed : head);
        (run.AskedBy, run.IsRepair, run.IsForced) = (asked.AskedBy, asked.IsRepair, asked.IsForced);
        NoteAccepted(run, asked);
        if (!asked.IsRepair)
            return null;
        run.Layout = isHeadGood ? SourceLayout.Of(_source.Settings, stack) : stack.Layout;
        if (stack.Spec is not null)
            run.Images.Add(GitRuns.DigestsIn(Drift.WithPresentImages(stack.Spec, edit.Draft.Service).Services));
        return null;
    }

    private Refusal? Repeat(GitRun run)
    {
        if (_source.Paused || !RunRepeats.MayRepeat(_source, run, edit.Draft.Stack(run.Stack)))
            return null;
        var next = edit.AddRun(run.Stack, _source.Head);
        next.Repeats = run.Repeats + 1;
        NoteAccepted(next, run);
        return null;
    }

    private Refusal? Note(GitRun run, GitRun told)
    {
        if (!run.IsUnderWay() || run.Login != told.Login)
            return Conflict($"this attempt of run {run.Number} has ended");
        run.Findings = RunNotes.Merge(run.Findings, told.Findings);
        return null;
    }

    private string? FindRepairObstacle(GitStack stack, GitRun asked)
    {
        if (stack.Deployed is null)
            return $"stack {stack.Name} has no good commit yet";
        if (_source.LastCommitRunOf(stack.Name) is { } open && !open.HasEnded())
            return open.State == GitRunState.AwaitsApproval ? SourceFindings.AdviseOnPlan(_source, open)
                : $"run {open.Number} deploys a commit to stack {stack.Name}, which also ends its drift";
        if (edit.Draft.Level >= FormatLevel.Fifth && stack.HeldBy.Length > 0
            && _source.LastCommitRunOf(stack.Name) is { State: GitRunState.Failed, Attempts: 0 })
            return $"stack {stack.Name} has a change that is not deployed; run `orc git deploy {stack.Name}`";
        return asked.AskedBy.Length == 0 && stack.HeldBy.Length > 0
            ? $"{stack.HeldBy} has rolled back stack {stack.Name}" : null;
    }

    private Refusal? NotePlan(GitRun run, GitRun plan)
    {
        if (run.State != GitRunState.Planning)
            return Refuse.Conflict($"run {run.Number} makes no plan now");
        run.Images.Clear();
        run.Images.Add(plan.Images);
        NoteAccepted(run, plan);
        return null;
    }

    private void NoteAccepted(GitRun run, GitRun told)
    {
        if (edit.Draft.Level < FormatLevel.Fifth)
            return;
        run.Accepted.Clear();
        run.Accepted.Add(told.Accepted.Take(AcceptedMost).Where(id => id.Length <= IdLengthMost));
    }

    private Refusal? Begin(GitRun run, BeginGitRun begin)
    {
        if (run.Login == begin.Login.Id)
            return null;
        if (run.State != GitRunState.Queued || !SourceSteps.FindDue(_source).Contains(run))
            return Conflict($"run {run.Number} cannot begin now");
        var plans = _source.Settings.NeedsApproval && run is { ApprovedBy: "", Pull: null };
        (run.State, run.Message) = (plans ? GitRunState.Planning : GitRunState.Deploying, "");
        (run.Node, run.Login, run.Findings) = (begin.Node, begin.Login.Id, null);
        run.Attempts++;
        if (run.Pull is not null)
            run.Layout = SourceLayout.Of(
                PullRules.ForPreviews(_source.Settings), new GitStack { Directory = run.Directory });
        else if (!run.IsRepair || run.Layout is null)
            run.Layout = SourceLayout.Of(_source.Settings, _source.FindStack(run.Stack)!);
        if (plans)
            run.BaseRevision = RevisionOf(run);
        var accounts = edit.Draft.Accounts;
        edit.Draft.Accounts = accounts with { Logins = accounts.Logins.SetItem(begin.Login.Id, begin.Login) };
        return null;
    }

    private Refusal? End(GitRun run, EndGitRun end)
    {
        // The apply may have arrived after the leader had given up the attempt. It must not be repeated.
        if (run.HasEnded() || (end.State == GitRunState.Queued && run.AppliedRevision > 0))
            return null;
        if (end.State != GitRunState.Queued && !run.IsUnderWay() && end.State != GitRunState.Failed)
            return null;
        (run.Log, run.Address) = (end.Log.IsEmpty ? run.Log : end.Log, end.Address);
        if (end.State == GitRunState.Succeeded && _source.FindStack(run.Stack) is { } stack)
        {
            (stack.Deployed, stack.Layout) = (run.Commit, run.Layout);
            stack.Spec = edit.Draft.Histories.GetValueOrDefault(run.Stack)?.Applies
                .LastOrDefault(apply => apply.Revision <= run.AppliedRevision)?.Spec;
        }
        edit.End(run, end.State, end.Message);
        return null;
    }

    private Refusal? Approve(GitRun run, GitRun approval)
    {
        if (run.State != GitRunState.AwaitsApproval || run.BaseRevision != RevisionOf(run))
            return Conflict($"the plan of run {run.Number} awaits no approval, or is outdated; "
                + $"`orc git runs {_source.Name}` shows the present one");
        if (edit.Draft.Level >= FormatLevel.Fifth && !run.IsRepair
            && _source.Problem is { Kind: GitProblemKind.Rewritten or GitProblemKind.NoRef } problem)
            return Conflict($"the commit of run {run.Number} may have been withdrawn: {problem.Message}");
        (run.State, run.Message, run.ApprovedBy, run.Attempts) = (GitRunState.Queued, "", approval.ApprovedBy, 0);
        return null;
    }

    private Refusal? Tell(GitRun told)
    {
        var run = _source.FindRun(told.Number);
        if (told.Commit is null || told.Commit.Id == run?.Commit.Id)
            run?.Told = told.Told;
        foreach (var later in run?.LaterCommits.Where(each => each.Commit.Id == told.Commit?.Id) ?? [])
            later.Told = told.Told;
        return null;
    }

    private ulong RevisionOf(GitRun run) => edit.Draft.Stack(run.Stack)?.Revision ?? 0;

    private Refusal Conflict(string reason) => Refuse.Conflict($"source {_source.Name}: {reason}");
}

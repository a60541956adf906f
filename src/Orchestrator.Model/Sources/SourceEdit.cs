using Google.Protobuf;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Sources;

/// <summary>A copy of a source that one operation changes, with the steps that all such operations share.</summary>
internal sealed class SourceEdit(Draft draft, GitSource stored)
{
    public const int RunsOfStack = 10;
    private const int UntoldRunsOfStack = 30, LogBytes = 256 << 10, LogBytesOfStack = 8 << 10;
    private const int RunsOfPreview = 3, PreviewRunsMost = 200;

    public Draft Draft => draft;

    public GitSource Source { get; } = stored.Clone();

    public SourceOwner Owner => new SourceOwner(Source.Owner, draft.Accounts, draft.Access, draft.NowMs);

    /// <summary>Adds a run. It takes the place of those that still wait for the same stack.</summary>
    public GitRun AddRun(string stack, GitCommit commit)
    {
        var run = new GitRun { Number = ++Source.LastRun, Stack = stack, Commit = commit, CreatedMs = draft.NowMs };
        SkipWaiting(stack, $"run {run.Number} has taken its place");
        if (draft.Level >= FormatLevel.Fifth
            && Source.Runs.FirstOrDefault(other => other.Stack == stack && other.IsUnderWay()) is { } busy)
            run.Message = $"run {busy.Number} is under way; its rollout gives way when the timeout is over, and "
                + $"`orc git pause {Source.Name}` stops its build";
        Source.Runs.Add(run);
        return run;
    }

    public void SkipWaiting(string stack, string reason)
    {
        foreach (var run in Source.Runs.Where(run => run.Stack == stack && run.Waits()))
            End(run, GitRunState.Skipped, reason);
    }

    /// <summary>Ends the present attempt. Its token ends too, so a late apply of this attempt is refused.</summary>
    public void End(GitRun run, GitRunState state, string message)
    {
        draft.Accounts = draft.Accounts with { Logins = draft.Accounts.Logins.Remove(run.Login) };
        (run.State, run.Message, run.Login) = (state, ShortText.Line(message, ShortText.MessageMost), "");
        if (run.Waits() && Source.LastRunOf(run.Stack) is { } last && last.Number > run.Number)
            (run.State, run.Message) = (GitRunState.Skipped, $"run {last.Number} has taken its place");
        if (run.Waits() && !Source.Deploys(run))
            (run.State, run.Message) = (GitRunState.Skipped, "the source does not deploy this stack any more");
        run.FinishedMs = run.HasEnded() ? draft.NowMs : 0;
        if (!run.HasEnded())
            return;
        run.Images.Clear();
        run.Layout = null;
        run.Findings?.StackRevision = draft.Stack(run.Stack)?.Revision ?? 0;
    }

    /// <summary>Stops the attempts that have applied nothing yet. Their runs begin again later.</summary>
    public void Interrupt()
    {
        foreach (var run in Source.Runs.Where(run => run.IsUnderWay() && run.AppliedRevision == 0))
            End(run, GitRunState.Queued, "");
    }

    public void SetProblem(GitProblem problem) => Source.Problem = new GitProblem(problem)
    {
        SinceMs = Source.Problem?.Kind == problem.Kind ? Source.Problem.SinceMs : draft.NowMs,
    };

    public Refusal? Save()
    {
        var old = Source.Runs.Where(run => run.Pull is null).GroupBy(run => run.Stack).SelectMany(FindOld)
            .Concat(FindOldOfPulls());
        foreach (var run in old.Where(run => run.HasEnded() && !IsNeeded(run) && !PreventsRepair(run)).ToList())
            Source.Runs.Remove(run);
        foreach (var run in Source.Runs.Where(run => run.Findings is not null && run.HasEnded() && !IsNeeded(run)))
            run.Findings = null;
        LimitLogs(Source.Runs.Where(run => run.Pull is null), LogBytes + (Source.Stacks.Count * LogBytesOfStack));
        LimitLogs(Source.Runs.Where(run => run.Pull is not null), LogBytes);
        draft.Sources = draft.Sources.SetItem(Source.Name, Source);
        return null;
    }

    private static void LimitLogs(IEnumerable<GitRun> runs, int room)
    {
        foreach (var run in runs.Reverse())
            if ((room -= run.Log.Length) < 0 && run.HasEnded())
                run.Log = ByteString.Empty;
    }

    // Requests have their own room, so that they never push out the runs of the branch.
    private IEnumerable<GitRun> FindOldOfPulls()
    {
        var runs = Source.Runs.Where(run => run.Pull is not null).ToList();
        return runs.GroupBy(run => (run.Pull.Number, run.Stack))
            .SelectMany(same => same.SkipLast(Source.FindPull(same.Key.Number) is null ? 0 : RunsOfPreview))
            .Where(run => Source.Keys?.HasToken != true || run.Told == run.State).Union(runs.SkipLast(PreviewRunsMost));
    }

    private bool IsNeeded(GitRun run) =>
        Source.FindStack(run.Stack) is not null && Source.LastCommitRunOf(run.Stack)?.Number == run.Number;

    private bool PreventsRepair(GitRun run) => draft.Level >= FormatLevel.Fifth
        && Source.FindStack(run.Stack) is not null && Source.FindLeftFailure(run.Stack)?.Number == run.Number;

    // A run stays longer while the forge lacks its result, so that no commit stays pending there.
    private IEnumerable<GitRun> FindOld(IGrouping<string, GitRun> runs) =>
        runs.Key.Length > 0 && Source.FindStack(runs.Key) is null ? runs : runs.SkipLast(UntoldRunsOfStack)
            .Union(runs.SkipLast(RunsOfStack).Where(run => Source.Keys?.HasToken != true || run.Told == run.State));
}

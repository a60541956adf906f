using Google.Protobuf;

namespace Orchestrator.Model.Sources;

/// <summary>Records a commit. Its runs are queued in the same change, so no commit is lost between both.</summary>
internal sealed class HeadChange(SourceEdit edit, ReadHead read)
{
    private const int MaxLaterCommits = 10;

    private readonly GitSource _source = edit.Source;

    // A run that waits may name a commit that is gone, or may have a plan for other settings.
    private readonly bool _renewsWaiting =
        edit.Source.Accepted.Length > 0 || edit.Source.ReadRevision != edit.Source.SettingsRevision;

    public Refusal? Apply()
    {
        if (read.SettingsRevision != _source.SettingsRevision || read.Commit is null)
            return Refuse.Conflict($"source {_source.Name}: its settings have changed meanwhile");
        if (read.Problem is { } problem)
            return RefuseCommit(problem);
        var (isNew, lastRun) = (_source.Head?.Id != read.Commit.Id, _source.LastRun);
        var vanished = NoteVanished();
        foreach (var directories in read.Stacks.GroupBy(found => found.Name))
            Follow([.. directories]);
        if (isNew && edit.Draft.Level >= FormatLevel.Fifth)
            ReportUndeployed();
        if (isNew && _source.LastRun == lastRun)
            AddReport(vanished);
        KeepFacts();
        return null;
    }

    private Refusal? RefuseCommit(GitProblem problem)
    {
        edit.SetProblem(problem);
        if (_source.LastRunOf("") is not { State: GitRunState.Failed } last || last.Commit.Id != read.Commit.Id)
            edit.End(edit.AddRun("", read.Commit), GitRunState.Failed, problem.Message);
        return null;
    }

    private List<string> NoteVanished()
    {
        var gone = _source.Stacks.Where(stack => !stack.Vanished)
            .ExceptBy(read.Stacks.Select(found => found.Name), stack => stack.Name).ToList();
        foreach (var stack in gone)
        {
            (stack.Vanished, stack.Digest, stack.Obstacle) = (true, ByteString.Empty, "");
            edit.SkipWaiting(stack.Name, "its directory is gone");
        }
        return [.. gone.Select(stack => stack.Name).Where(name => edit.Draft.Stack(name) is not null)];
    }

    private void Follow(List<ReadStack> directories)
    {
        var found = directories[0];
        if (_source.FindStack(found.Name) is not { } stack)
            _source.Stacks.Add(stack = new GitStack { Name = found.Name });
        var obstacle = directories is [_, var second, ..]
            ? $"the directories {found.Directory} and {second.Directory} give the same name; rename one"
            : StackClaims.Claim(edit.Draft, _source, stack) ?? "";
        var changes = !StepProtocol.AreEqual(stack.Digest.Span, found.Digest.Span) || stack.Obstacle != obstacle
            || (_renewsWaiting && _source.LastCommitRunOf(stack.Name)?.Waits() == true);
        var hindrance = obstacle.Length > 0 ? obstacle : FindHold(stack, found);
        (stack.Directory, stack.Digest) = (found.Directory, found.Digest);
        (stack.Obstacle, stack.Vanished) = (obstacle, false);
        if (changes && edit.AddRun(stack.Name, read.Commit) is var run && hindrance is not null)
            edit.End(run, GitRunState.Failed, hindrance);
    }

    // A new variable or setting must not bring back the very commit that a person has rolled back.
    private string? FindHold(GitStack stack, ReadStack found) =>
        edit.Draft.Level >= FormatLevel.Fifth && stack is { HeldBy.Length: > 0, Obstacle: "" }
        && _source.Head?.Id == read.Commit.Id && stack.Directory == found.Directory
        && edit.Draft.Stack(stack.Name) is not null && _source.LastCommitRunOf(stack.Name)?.Waits() != true
            ? $"{stack.HeldBy} has rolled back this commit, so the change is not deployed; push a correction, or run "
                + $"`orc git deploy {stack.Name}`" : null;

    private void ReportUndeployed()
    {
        var unchanged = _source.Stacks.Where(stack => !stack.Vanished)
            .Select(stack => _source.LastCommitRunOf(stack.Name)).OfType<GitRun>()
            .Where(run => run.Commit.Id != read.Commit.Id).ToLookup(run => run.State == GitRunState.Succeeded);
        foreach (var run in unchanged[false])
        {
            if (run.LaterCommits.Count >= MaxLaterCommits)
                run.LaterCommits.RemoveAt(0);
            run.LaterCommits.Add(new LaterCommit { Commit = new GitCommit(read.Commit) { Author = "", Subject = "" } });
        }

        var held = unchanged[true].Select(run => run.Stack).Where(name => _source.FindStack(name)!.HeldBy.Length > 0);
        if (string.Join(", ", held) is { Length: > 0 } names)
            edit.End(
                edit.AddRun("", read.Commit), GitRunState.Failed,
                $"a person has rolled back or removed these stacks, so they differ from the commit: {names}");
    }

    // The commit still gets a status, so that its author sees that the cluster has read it.
    private void AddReport(List<string> vanished)
    {
        var run = edit.AddRun("", read.Commit);
        if (vanished.Count > 0)
            edit.End(run, GitRunState.Succeeded,
                $"these stacks stay without a directory: {string.Join(", ", vanished)}");
        else if (read.Stacks.Count == 0)
            edit.End(run, GitRunState.Failed, $"there is no compose file in '{_source.Settings.Directory}'");
        else
            edit.End(run, GitRunState.Succeeded, "no stack changes");
    }

    private void KeepFacts()
    {
        (_source.Head, _source.ReadRevision, _source.UsesSops) = (read.Commit, read.SettingsRevision, read.UsesSops);
        (_source.Accepted, _source.Problem) = ("", null);
        _source.OldKeyFiles.Clear();
        _source.OldKeyFiles.Add(read.OldKeyFiles);
        var kept = _source.Stacks.Where(IsWorthKeeping).OrderBy(stack => stack.Name, StringComparer.Ordinal).ToList();
        _source.Stacks.Clear();
        _source.Stacks.Add(kept);
    }

    // A directory that returns must find its data without an adoption.
    private bool IsWorthKeeping(GitStack stack) => !stack.Vanished || (stack.Owned
        && (edit.Draft.Stack(stack.Name) is not null || edit.Draft.Volumes.Any(volume => volume.Stack == stack.Name)
            || (!SourceLayout.IsPattern(_source.Settings) && stack.Name == _source.Settings.Stack)));
}

using Orchestrator.Model.Stacks;

namespace Orchestrator.Model.Sources;

/// <summary>The operations on the pull requests of a source. A request and its previews end in one change.</summary>
internal sealed class PullChanges(SourceEdit edit)
{
    private readonly GitSource _source = edit.Source;

    public Refusal? List(ListPulls listed)
    {
        if (listed.SettingsRevision != _source.SettingsRevision || !_source.Settings.Previews)
            return Outdated();
        // A forge gives the requests of a renamed branch another target, so they all look closed.
        if (edit.Draft.Level >= FormatLevel.Fifth && _source.Problem?.Kind == GitProblemKind.NoRef
            && _source.Settings.Branch.Length > 0)
            return null;
        Close(pull => listed.Closed.Contains(pull.Number)
            || listed.Open.Any(open => open.Number == pull.Number && open.IsFork != pull.IsFork));
        foreach (var open in listed.Open.Where(open => !open.IsFork || _source.Settings.PreviewsForks))
            Put(open);
        return null;
    }

    public Refusal? Read(ReadPull read)
    {
        if (read.SettingsRevision != _source.SettingsRevision
            || _source.FindPull(read.Number) is not { } pull || pull.Commit != read.Commit?.Id)
            return Outdated();
        if (pull.Read == pull.Commit)
            return null;
        pull.Read = pull.Commit;
        // A rollout that has begun gets its verdict first.
        foreach (var run in _source.RunsOf(pull.Number).Where(run => !run.HasEnded() && run.AppliedRevision == 0))
            edit.End(run, GitRunState.Skipped, "the request has a newer commit");
        if (read.Problem is { } problem)
            Report(pull, read.Commit, problem.Message);
        else
            Follow(pull, read);
        return null;
    }

    /// <summary>Queues the last run of a preview again.</summary>
    public Refusal? Repeat(GitRun asked)
    {
        if (asked.IsRepair || _source.LastRunOf(asked.Stack) is not { Pull: { } origin } last
            || _source.FindPull(origin.Number)?.Commit != last.Commit.Id)
            return Refuse.Conflict($"preview {asked.Stack} has no run to repeat; push a commit to an open request");
        if (_source.Paused)
            return Refuse.Conflict($"source {_source.Name} is paused; `orc git resume {_source.Name}` ends that");
        Queue(origin, last.Commit, last.Directory).AskedBy = asked.AskedBy;
        return null;
    }

    /// <summary>Ends the requests that the present settings exclude. Another repository has other requests.</summary>
    public void FollowSettings(GitSettings before)
    {
        var now = _source.Settings;
        Close(pull =>
            !now.Previews || (pull.IsFork && !now.PreviewsForks) || RepositoryOf(before) != RepositoryOf(now));
        if (before.PreviewEnvFiles.Equals(now.PreviewEnvFiles) && before.PreviewsUseSops == now.PreviewsUseSops)
            return;
        // Users change these settings to take values of production away, so the previews are applied again.
        foreach (var pull in _source.Pulls)
            if (PreviewsOf(pull).Count > 0 || _source.RunsOf(pull.Number).Any(run => !run.HasEnded()))
                pull.Read = "";
    }

    private static (string?, string?) RepositoryOf(GitSettings settings) =>
        (GitUrl.Parse(settings.Url)?.Host, GitUrl.Parse(settings.Url)?.Path);

    private void Put(GitPull open)
    {
        var index = _source.Pulls.Count(pull => pull.Number < open.Number);
        if (_source.FindPull(open.Number) is { } known)
            _source.Pulls[index] = new GitPull(open) { Read = known.Read };
        else if (_source.Pulls.Count < PullRules.OpenMost)
            _source.Pulls.Insert(index, new GitPull(open) { Read = "" });
    }

    private void Close(Func<GitPull, bool> isClosed)
    {
        foreach (var pull in _source.Pulls.Where(isClosed).ToList())
        {
            foreach (var run in _source.RunsOf(pull.Number).Where(run => !run.HasEnded()))
                edit.End(run, GitRunState.Skipped, "the request gets no previews any more");
            foreach (var preview in PreviewsOf(pull))
                StackChanges.Remove(edit.Draft, preview.Stack);
            _source.Pulls.Remove(pull);
        }
    }

    private void Follow(GitPull pull, ReadPull read)
    {
        var previews = PreviewsOf(pull);
        var kept = read.Changed.Concat(read.Unchanged).Where(found => previews.Exists(p => p.Parent == found.Name));
        var wanted = kept.Concat(read.Changed).DistinctBy(found => found.Name)
            .Where(found => _source.FindStack(found.Name)?.IsDeployable() == true).ToList();
        foreach (var preview in previews.Where(preview => !wanted.Exists(found => found.Name == preview.Parent)))
            StackChanges.Remove(edit.Draft, preview.Stack);
        foreach (var found in wanted.Take(PullRules.PreviewsOfRequest))
        {
            var origin = OriginOf(pull);
            if (PreviewNames.FindError(found.Name, origin.Name) is { } error)
            {
                Report(pull, read.Commit, error);
                continue;
            }
            (origin.Parent, origin.Stack) = (found.Name, PreviewNames.StackOf(found.Name, origin.Name));
            Queue(origin, read.Commit, found.Directory);
        }
        if (wanted.Count > PullRules.PreviewsOfRequest)
            Report(pull, read.Commit, $"only {PullRules.PreviewsOfRequest} of its {wanted.Count} stacks get a preview");
    }

    private GitRun Queue(GitPullOrigin origin, GitCommit commit, string directory)
    {
        var run = edit.AddRun(origin.Stack, commit);
        (run.Pull, run.Directory) = (origin, directory);
        if (PullPreviews.FindObstacle(edit.Draft, origin) is { } obstacle)
            edit.End(run, GitRunState.Failed, obstacle);
        return run;
    }

    private void Report(GitPull pull, GitCommit commit, string message)
    {
        var run = edit.AddRun("", commit);
        run.Pull = OriginOf(pull);
        edit.End(run, GitRunState.Failed, message);
    }

    private GitPullOrigin OriginOf(GitPull pull) => new GitPullOrigin
    {
        SourceId = _source.Id, Number = pull.Number, Name = $"pr-{pull.Number}", IsFork = pull.IsFork,
    };

    private List<GitPullOrigin> PreviewsOf(GitPull pull) =>
        PullPreviews.Of(edit.Draft.Stacks, _source).FindAll(preview => preview.Number == pull.Number);

    private Refusal Outdated() => Refuse.Conflict($"source {_source.Name}: it or its request has changed meanwhile");
}

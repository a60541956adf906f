using Orchestrator.Model.Previews;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Sources;

/// <summary>Decides what the leader does next for the pull requests of a source.</summary>
public static class PullRules
{
    public const int OpenMost = 500, PreviewsOfRequest = 10, OpenRunsMost = 100, RunsAtOnce = 2;

    public static GitPull? FindPull(this GitSource source, int number) =>
        source.Pulls.FirstOrDefault(pull => pull.Number == number);

    public static IEnumerable<GitRun> RunsOf(this GitSource source, int number) =>
        source.Runs.Where(run => run.Pull?.Number == number);

    /// <summary>Returns the requests whose newest commit has got no runs yet. Those of forks are last.</summary>
    public static IEnumerable<GitPull> FindUnread(ClusterState state, GitSource source)
    {
        if (source.Paused || source.Head is null || source.ReadRevision != source.SettingsRevision
            || source.Pulls.Where(pull => pull.Read != pull.Commit).ToList() is not [_, ..] unread)
            return [];
        var open = source.Runs.Where(run => run.Pull is not null && !run.HasEnded()).ToList();
        var served = PullPreviews.NumbersOf(state, source).Union(open.Select(run => run.Pull.Number)).ToHashSet();
        return unread.Where(pull => open.Count < OpenRunsMost || served.Contains(pull.Number))
            .OrderBy(pull => pull.IsFork).ThenByDescending(pull => pull.Number);
    }

    /// <summary>Returns why the run for a preview must wait, or null.</summary>
    public static string? FindDelay(ClusterState state, GitPullOrigin pull)
    {
        if (state.Stacks.ContainsKey(pull.Stack))
            return null;
        if (!state.Stacks.ContainsKey(pull.Parent))
            return $"its parent {pull.Parent} is not deployed";
        return state.Services.Values.Any(service => service.Stack == pull.Stack)
            || state.Volumes.Values.Any(volume => volume.Stack == pull.Stack)
            ? "an earlier preview of this name is being removed"
            : PreviewLimits.WhyFull(state.Stacks.Values, state.Accounts.PolicyOf(pull.Parent));
    }

    /// <summary>Returns a copy of the settings that reads the files of previews.</summary>
    public static GitSettings ForPreviews(GitSettings settings)
    {
        var next = settings.Clone();
        if (settings.PreviewEnvFiles.Count == 0)
            return next;
        next.EnvFiles.Clear();
        next.EnvFiles.Add(settings.PreviewEnvFiles);
        return next;
    }
}

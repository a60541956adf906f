using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Units;

namespace Orchestrator.Model.Sources;

/// <summary>Decides which runs the cluster repeats by itself. A stack that needs the network or the files of another
/// one is repeated when these exist, and so the stacks of a repository start in their order.</summary>
public static class RunRepeats
{
    public const int MaxRepeats = 10;
    private static readonly Backoff Pauses = new Backoff(TimeSpan.FromMinutes(1), TimeSpan.FromHours(2));

    public static IEnumerable<GitRun> FindDue(ClusterState state, GitSource source, long nowMs) =>
        from run in source.Paused || source.ReadRevision != source.SettingsRevision ? [] : source.Runs
        where run is { Findings: not null, Repeats: < MaxRepeats }
        where MayRepeat(source, run, state.Stacks.GetValueOrDefault(run.Stack))
        where HasNewWriter(state, source, run) || MayPassNow(state, run, nowMs) || MayHaveFreeHost(source, run)
        select run;

    /// <summary>A repeat must not undo what a person has done to the stack since the run.</summary>
    internal static bool MayRepeat(GitSource source, GitRun run, Stack? stack) =>
        run is { State: GitRunState.Succeeded } or { State: GitRunState.Failed, AppliedRevision: 0 }
        && run.Findings?.StackRevision == (stack?.Revision ?? 0) && source.Deploys(run)
        && source.LastRunOf(run.Stack)?.Number == run.Number;

    private static bool HasNewWriter(ClusterState state, GitSource source, GitRun run) =>
        run.Findings.Unwritten.Count > 0 && SharedPaths.WrittenByOthers(state, source, run.Stack)
            .Exists(written => run.Findings.Unwritten.Any(path => DataPaths.IsWithin(path, written)))
        && RunNeeds.FindOpen(state, run).TrueForAll(need => need.Kind == StackNeedKind.Path);

    // A commit can move a route between two stacks. Its host needs no permit once the other one has given it up.
    private static bool MayHaveFreeHost(GitSource source, GitRun run) =>
        run is { State: GitRunState.Failed, Repeats: 0, Findings.Needs: [_, ..] needs }
        && needs.All(need => need.Name.StartsWith("host:", StringComparison.Ordinal))
        && source.Runs.Where(other => other.Commit.Id == run.Commit.Id).ToList() is var ofCommit
        && ofCommit.TrueForAll(other => other.HasEnded())
        && ofCommit.Exists(other => other is { State: GitRunState.Succeeded, EarlierApply: > 0 });

    // The cluster cannot see when a registry has an image, or when a build would pass. So it tries from time to time.
    private static bool MayPassNow(ClusterState state, GitRun run, long nowMs) => run.State == GitRunState.Failed
        && (run.Findings.Needs.Count > 0 ? RunNeeds.FindOpen(state, run).Count == 0
            : nowMs - run.FinishedMs >= Pauses.MsAfter(run.Repeats + 1));
}

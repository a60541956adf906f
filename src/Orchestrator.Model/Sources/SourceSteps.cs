using Orchestrator.Model.Images;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;

namespace Orchestrator.Model.Sources;

/// <summary>Decides what the leader does next for a source.</summary>
public static class SourceSteps
{
    public const int RunsAtOnce = 4;
    private const long RepairGapMs = 60_000;

    // A rollout that fails at the end of its time is rolled back, and that verdict needs a moment to arrive.
    private const long VerdictGraceMs = 5000;

    /// <summary>Returns the runs that are under way, and those that may begin. A stack has one at a time.</summary>
    public static IEnumerable<GitRun> FindDue(GitSource source)
    {
        var busy = source.Runs.Where(run => run.IsUnderWay()).ToList();
        if (source.Paused || source.ReadRevision != source.SettingsRevision)
            return busy;
        return busy.Concat(source.Runs.Where(run => run.State == GitRunState.Queued
            && source.Deploys(run) && !busy.Exists(other => other.Stack == run.Stack)));
    }

    /// <summary>Returns the runs to queue, which repair drift or replace an outdated plan.</summary>
    public static IEnumerable<GitRun> FindNeeded(
        ClusterState state, GitSource source, IEnumerable<StackDrift> drifts, long nowMs)
    {
        if (source.Paused)
            return [];
        var outdated =
            from run in source.Runs
            where run.State == GitRunState.AwaitsApproval
                && run.BaseRevision != (state.Stacks.GetValueOrDefault(run.Stack)?.Revision ?? 0)
            select new GitRun { Stack = run.Stack, AskedBy = run.AskedBy, IsRepair = run.IsRepair };
        var repairs =
            from drift in drifts
            where source.Settings.RepairsDrift && source.FindStack(drift.Stack) is { HeldBy: "" }
            let last = source.LastRunOf(drift.Stack)
            where last is not null && last.HasEnded() && source.FindLeftFailure(drift.Stack) is null
            let applied = source.Runs.LastOrDefault(run => run.Stack == drift.Stack && run.AppliedRevision > 0)
            where applied is not { RolledBackPartly: true } && !(applied is { State: GitRunState.Succeeded }
                && FailedRelease.WasTakenBack(state, drift.Stack, applied.AppliedRevision))
            where !last.IsRepair
                || (last.State != GitRunState.Failed && Math.Abs(nowMs - last.FinishedMs) >= RepairGapMs)
            select new GitRun { Stack = drift.Stack, IsRepair = true };
        return outdated.Concat(repairs);
    }

    /// <summary>Returns why a run must wait, or null. It would start a stack that a person has stopped, or be blamed
    /// for the bad digest of an update.</summary>
    public static string? FindDelay(ClusterState state, string stack)
    {
        var services = UpdateRecords.ServicesOf(state, stack).ToList();
        if (services.Find(service => service is { Stopped: true, StopReason: "" }) is { } stopped)
            return $"the stack is stopped; `orc stack start {stopped.Stack}` lets the run begin";
        return services.Find(UpdateRecords.IsUpdating) is not { Id: var id } ? null
            : $"an update of the image of {id} is under way; `orc rollback {id}` ends it";
    }

    /// <summary>Returns the newer run that takes the place of one whose rollout is past its time, or has taken a
    /// service down. A build has no such time, because frequent commits would otherwise never be deployed.</summary>
    public static GitRun? FindSuccessor(ClusterState state, GitSource source, GitRun run, long nowMs)
    {
        if (run.AppliedRevision == 0 || source.Paused || state.Stacks.GetValueOrDefault(run.Stack) is not { } stack)
            return null;
        var limitMs = source.Settings.TimeoutMs > 0 ? source.Settings.TimeoutMs
            : (long)StackJudge.UsualLimit.TotalMilliseconds;
        return source.LastRunOf(run.Stack) is { State: GitRunState.Queued } next && next.Number > run.Number
            && (nowMs - stack.UpdatedMs >= limitMs + VerdictGraceMs
                || UpdateRecords.ServicesOf(state, run.Stack).Any(service => IsDownBy(run, state, service)))
                ? next : null;
    }

    // Each stop-first update of one replica serves nobody for a moment, so only a failure counts.
    private static bool IsDownBy(GitRun run, ClusterState state, Service service) =>
        service.SpecRevision == run.AppliedRevision && !ReplicaLimits.RunsToItsEnd(state, service)
        && ServiceCounts.Serving(state, service) == 0 && state.ReplicasOf(service.Id).Slots.Values.Any(slot =>
            slot.Newest is { } newest && newest.SpecRevision == service.SpecRevision && !service.Rests(slot.All)
            && (newest.FailuresInRow > 0 || newest.HasNoPlace() || JobProgress.IsFailed(newest)));

    /// <summary>True if a failed run may return its stack to the earlier apply. A later step of a person wins.
    /// </summary>
    public static bool MayRollBack(GitSource source, GitRun run, StackHistory? history) =>
        run is { EarlierApply: > 0, RolledBack: false } && !source.Settings.KeepsFailed
        && source.FindStack(run.Stack) is { HeldBy: "" }
        && history?.Applies is [.., var last] && last.Revision == run.AppliedRevision;

    /// <summary>Returns the nodes that may read the repository. The order is stable, because the first one has a copy.
    /// </summary>
    public static IReadOnlyList<Node> ChooseNodes(ClusterState state, string sourceId)
    {
        var reserved = state.Nodes.Values.Where(node => node.Labels.GetValueOrDefault(BuildNodes.Label) == "true")
            .Take(1).ToList();
        return
        [
            .. state.Nodes.Values.Where(node => BuildNodes.FindObstacle(node) is null)
                .Where(node => node.Availability == Availability.Active && BuildNodes.IsAllowed(node, reserved))
                .OrderBy(node => SeedHash.Id(0, 0, $"{sourceId} {node.Id}", 0), StringComparer.Ordinal),
        ];
    }
}

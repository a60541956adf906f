using Orchestrator.Model.Policies;
using Orchestrator.Model.State;

namespace Orchestrator.Model.PreviewCopies;

/// <summary>Decides which replicas of a preview may run.</summary>
public static class PreviewGates
{
    /// <summary>Returns whether the preview is to get data, and has no volume yet.</summary>
    public static bool AwaitsCopy(this PreviewData data) =>
        data.Phase is PreviewDataPhase.Copying or PreviewDataPhase.Failed;

    /// <summary>Returns whether the leader should copy the preview's data now.</summary>
    public static bool NeedsCopy(ClusterState state, Stack stack) =>
        stack.PreviewData?.Phase == PreviewDataPhase.Copying
        && (stack.IsRehearsal() || DataPermits.Allow(state.Accounts, stack.Name, DataPermits.Data));

    /// <summary>A rehearsal runs only what its parent may run, so it needs no permit for the parent's data.</summary>
    public static bool IsRehearsal(this Stack stack) => stack.PreviewData is { Rehearsal: not RehearsalKind.None };

    /// <summary>Returns whether the cleaning job has succeeded, and the preview still waits for that.</summary>
    public static bool IsCleaned(ClusterState state, Stack stack) =>
        stack.PreviewData?.Phase == PreviewDataPhase.Cleaning && JobOf(state, stack) is { Spec.Replicas: > 0 } job
        && Enumerable.Range(1, job.Spec.Replicas).All(slot =>
            state.ReplicasOf(job.Id).Slot(slot).Newest is { } last && last.State() == ReplicaState.Complete
            && last.SpecRevision == job.SpecRevision && last.Desired == DesiredState.DesiredRunning);

    /// <summary>Returns the previews that must end, because production needs the room of their clones.</summary>
    public static IEnumerable<string> FindDisplaced(ClusterState state, string nodeId, StandbyReport report) =>
        report.Displaced.Select(name => state.Volumes.GetValueOrDefault(name)).OfType<Volume>()
            .Where(volume => volume.Copies.Any(copy => copy.NodeId == nodeId && !copy.LeftBehind))
            .Select(volume => volume.Stack).Distinct()
            .Where(stack => state.Stacks.GetValueOrDefault(stack)?.Preview is not null);

    /// <summary>Returns the reason why no replica with this spec may be placed, or null.</summary>
    internal static Explanation? WaitsFor(ClusterState state, Service service, ServiceSpec spec)
    {
        var stack = state.Stacks.GetValueOrDefault(service.Stack);
        if (state.Cluster is { IsDrill: true }
            && DrillGates.FindObstacle(state.Accounts, service.Stack, stack?.Spec, spec) is { } obstacle)
            return Explanation.PreviewBlocked(obstacle);
        if (stack?.PreviewData is not { } data)
            return null;
        if (FindWithdrawal(state.Accounts, stack, spec) is { } withdrawal)
            return Explanation.PreviewBlocked(withdrawal);
        return data.Phase switch
        {
            PreviewDataPhase.Failed => Explanation.PreviewBlocked($"the copy of the data has failed: {data.Problem}"
                + (stack.IsRehearsal() ? "" : "; apply again, perhaps with --no-data")),
            PreviewDataPhase.Copying when data.Problem.Length > 0 => Explanation.Dependency("the data", data.Problem),
            PreviewDataPhase.Copying => Explanation.PreviewData("waits for the copy of the data"),
            PreviewDataPhase.Cleaning when !CleaningJobs.WithNeeds(stack.Spec, data.Clean).Contains(service.Name) =>
                Explanation.PreviewData(DescribeCleaning(state, stack)),
            _ => null,
        };
    }

    /// <summary>Returns the reason why a replica with this spec may no longer have what it got from the parent.
    /// </summary>
    internal static string? FindWithdrawal(AccountRecords accounts, Stack stack, ServiceSpec spec)
    {
        var (data, isTrusted) = (stack.PreviewData, stack.Preview?.Untrusted != true);
        if (stack.IsRehearsal())
            return null;
        if (data.Volumes.Count > 0 && !(isTrusted && DataPermits.Allow(accounts, stack.Name, DataPermits.Data)))
            return DescribeWithdrawal(stack.Name);
        return SecretUsers.VersionsIn(spec).Where(data.SharedSecrets.ContainsKey)
            .Select(version => data.SharedSecrets[version]).Except(data.DataSecrets)
            .Where(name => !(isTrusted && DataPermits.Share(accounts, stack.Name, name)))
            .Select(name => $"secret {name} of the parent is no longer shared; apply again to give the preview its own")
            .FirstOrDefault();
    }

    internal static string DescribeWithdrawal(string preview) =>
        $"it has data of its parent, whose owner has withdrawn the permit {DataPermits.Data}; remove it with "
        + $"`orc preview rm {preview}`";

    private static string DescribeCleaning(ClusterState state, Stack stack)
    {
        var name = stack.PreviewData.Clean;
        if (JobOf(state, stack) is not { } job)
            return $"routes and ports stay closed, because job {name} was removed before it had cleaned the data";
        var failed = state.ReplicasOf(job.Id).All.Where(replica => replica.SpecRevision == job.SpecRevision
            && replica.State() is ReplicaState.Failed or ReplicaState.Rejected).MaxBy(r => (r.CreatedRevision, r.Slot));
        return failed is null ? $"waits for job {name}, which cleans the data"
            : $"routes and ports stay closed, because job {name} has failed to clean the data; see `orc logs {job.Id}`";
    }

    private static Service? JobOf(ClusterState state, Stack stack) =>
        state.Services.GetValueOrDefault(ServiceIds.Of(stack.Name, stack.PreviewData.Clean)) is { Removing: false } job
            ? job : null;
}

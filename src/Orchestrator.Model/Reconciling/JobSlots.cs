using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>Rules that apply only to the slots of jobs. A slot is the numbered place of a replica, such as
/// batch.1.</summary>
internal static class JobSlots
{
    /// <summary>Applies the job's limit of parallel replicas. Slots that must wait are removed from
    /// <paramref name="views"/>, so they get no replica yet.</summary>
    /// <param name="service">The job.</param>
    /// <param name="asked">The slots that the job asks for.</param>
    /// <param name="replicas">The replicas of the job.</param>
    /// <param name="views">The slots in which the reconciler has work.</param>
    public static void Limit(Service service, AskedSlots asked, ServiceReplicas replicas, List<SlotView> views)
    {
        if (service.Spec.Job is not { Parallelism: > 0 and var most })
            return;
        var seen = views.Select(v => v.Number).ToHashSet();
        // Each slot that is not in "views" has one running replica. The slot needs no work, but its replica counts
        // towards the job's limit of parallel replicas.
        var free = most - views.Count(IsAtWork) - replicas.Slots.Keys.Count(slot => !seen.Contains(slot) && asked.Contains(slot));
        var waiting = views.Where(v => !IsAtWork(v) && !IsDone(v, service)).OrderBy(v => v.Number).Skip(Math.Max(0, free)).ToHashSet();
        views.RemoveAll(waiting.Contains);
    }

    private static bool IsAtWork(SlotView view) => view.Up.Count + view.Going.Count > 0;

    private static bool IsDone(SlotView view, Service service) =>
        view.Ended.LastOrDefault() is { } last && last.SpecRevision == service.SpecRevision && !RestartRule.After(last, service.Spec.Restart).Restart;
}

using Orchestrator.Model.Backups;
using Orchestrator.Model.Images;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Updates;

/// <summary>Tells users about updates of images that have failed, or that cannot happen.</summary>
public static class UpdateFindings
{
    public static Finding Create(Service service, string problem, string remedy) => new Finding
    {
        Subject = "update", Stack = service.Stack, About = service.Id,
        Problem = $"{service.Id} is not updated, because {problem}", Remedy = remedy,
    };

    /// <summary>Finds a tag that always moves on before its digest is old enough.</summary>
    internal static IEnumerable<Finding> OfAge(Service service, long nowMs)
    {
        if (service is { Spec.AutoUpdate: { } policy, UpdateRecord: { BehindSinceMs: > 0 } record }
            && record.Newest != service.Spec.Container.ImageDigest && nowMs - record.BehindSinceMs > 2 * policy.AgeMs()
            && nowMs - UpdateRecords.FindFirstSightMs(service, record.Newest) < policy.AgeMs())
            yield return Create(
                service, $"{record.Image} changes more often than its min_age of {Amount.Time(policy.AgeMs())}",
                $"lower min_age, choose a steadier tag, or run `orc image update {service.Id}`");
    }

    /// <summary>Updates run unattended, so a failed one is reported for as long as its snapshot is kept.</summary>
    internal static bool NeedsAttention(Service service, ServiceVersion failed, long nowMs) =>
        FindUpdate(service, failed) is { } update && nowMs - update.AtMs < UpdateRecords.SnapshotKeptMs;

    /// <summary>Rewords the finding about a rollback if it has ended an update, so that there is one alert.</summary>
    internal static Finding Explain(Service service, ServiceVersion failed, Finding rollback)
    {
        if (FindUpdate(service, failed) is not { } last)
            return rollback;
        var restore = last.IsSaved ? $"; if it has changed the data, run {DataSaves.CommandFor(service.Stack)}" : "";
        if (HasEarlierAttempt(service, last))
            restore += "; if an earlier failed update has changed it, add --to and the apply before that one";
        return new Finding(rollback)
        {
            Problem = $"the update of {service.Id} to a new digest of {failed.Spec.Container.Image} has failed and was "
                + $"rolled back: {failed.Message}",
            Remedy = $"read `orc logs --all {service.Id}`{restore}; only `orc image update --retry {service.Id}` tries "
                + "this digest again",
        };
    }

    // The saved data of a later attempt has all the damage that the first one has done.
    private static bool HasEarlierAttempt(Service service, PastUpdate last) =>
        last.IsSaved && UpdateRecords.Recent(service, last.AtMs).Reverse().Skip(1)
            .TakeWhile(update => update.EarlierDigest == last.EarlierDigest).Any(update => update.IsSaved);

    private static PastUpdate? FindUpdate(Service service, ServiceVersion failed) =>
        service.UpdateRecord?.Updates is [.., var last] && last.Digest == failed.Spec.Container.ImageDigest
        && UpdateRecords.FindRejected(service, last.Digest) is not null ? last : null;
}

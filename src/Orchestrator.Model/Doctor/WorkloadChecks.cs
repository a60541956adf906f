using Orchestrator.Model.Images;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.State;
using Orchestrator.Model.Updates;

namespace Orchestrator.Model.Doctor;

/// <summary>Finds the reasons why the cluster does not run what it was asked to run.</summary>
public static class WorkloadChecks
{
    private const long RolledBackMs = 900_000;

    public static IEnumerable<Finding> Of(ClusterState state, long nowMs) =>
    [
        .. Workers(state), .. ConditionFindings.Of(state), .. IsolationFindings.Of(state, nowMs),
        .. ServicesOf(state).SelectMany(service =>
            new[] { new ServiceCheck(state, service, nowMs).Find() }.OfType<Finding>()
                .Concat(OfRollout(state, service, nowMs)).Concat(UpdateFindings.OfAge(service, nowMs))),
        .. OfReleases(state, nowMs),
    ];

    /// <summary>Returns a finding for each service that serves nobody, even if it has only just begun to start.
    /// </summary>
    public static IEnumerable<Finding> Unserved(ClusterState state, long nowMs) =>
        ServicesOf(state).Select(service => new ServiceCheck(state, service, nowMs).FindUnserved()).OfType<Finding>();

    /// <summary>Returns a finding for each service that a fault keeps down, including a crash loop between its ends.
    /// </summary>
    public static IEnumerable<Finding> Outages(ClusterState state, long nowMs) =>
        ServicesOf(state).Select(service => new ServiceCheck(state, service, nowMs).Find()).OfType<Finding>()
            .Where(finding => finding.Outage);

    private static IEnumerable<Service> ServicesOf(ClusterState state) =>
        state.Services.Values.Where(service => !service.Removing && !service.Stopped && !service.IsEndedRun());

    private static IEnumerable<Finding> Workers(ClusterState state)
    {
        if (state.Nodes.IsEmpty)
            yield return new()
            {
                Subject = "workers", Problem = "the cluster has no worker, so nothing can run",
                Remedy = "start `orcd agent` on a machine; 'orc cluster info --tokens' prints the command",
            };
        else if (state.Nodes.Values.All(n => n.Availability == Availability.Drain))
            yield return new()
            {
                Subject = "workers", Problem = "all workers are drained, so nothing can run",
                Remedy = "orc node activate NODE",
            };
    }

    private static IEnumerable<Finding> OfRollout(ClusterState state, Service service, long nowMs)
    {
        if (service.Rollout is { State: RolloutState.RolloutPaused, Held: false } rollout)
            yield return new()
            {
                Subject = "service", Problem = $"the update of {service.Id} has stopped: {rollout.Message}",
                Remedy = $"apply a corrected file, or run orc rollback {service.Id}",
                Stack = service.Stack, About = service.Id, Part = "rollout",
            };
        if (service.Rollout?.State == RolloutState.RolloutCanary && UpdateRecords.IsUpdating(service))
            yield return new Finding
            {
                Subject = "service", Problem = $"the update of the image of {service.Id} waits for its promotion",
                Remedy = $"run orc rollout promote {service.Id}, or orc rollback {service.Id}",
                Stack = service.Stack, About = service.Id, Part = "rollout",
            };
        var last = state.Histories.GetValueOrDefault(service.Stack)?.Applies.LastOrDefault();
        if (FindRolledBack(service) is { IsBlameless: false } failed
            && (IsOpen(failed, last, nowMs) || UpdateFindings.NeedsAttention(service, failed, nowMs)))
            yield return UpdateFindings.Explain(service, failed, new Finding
            {
                Subject = "rollout", Stack = service.Stack, About = service.Id, Part = $"{failed.Version}",
                Problem = $"version {failed.Version} of {service.Id} has failed and was rolled back"
                    + $"{(last?.Failure?.Revision == failed.SpecRevision ? " with its whole apply" : "")}: "
                    + failed.Message,
                Remedy = $"read orc logs --all {service.Id}, and apply a corrected file",
            });
    }

    // An apply after the failure is its correction, even if it only returns to the earlier file.
    private static bool IsOpen(ServiceVersion failed, StackApply? last, long nowMs) =>
        nowMs - failed.ReplacedMs < RolledBackMs && !(last is { Rollback: false } && last.AtMs > failed.ReplacedMs);

    // A new service that has failed is gone after the rollback, and so has no finding of its own.
    private static IEnumerable<Finding> OfReleases(ClusterState state, long nowMs) =>
        from last in state.Histories.Values.SelectMany(history => history.Applies.TakeLast(1))
        where last.Failure is not null && nowMs - last.AtMs < RolledBackMs
            && !last.Spec.Services.Any(spec => last.Failure.Services.Contains(spec.Name))
        select new Finding
        {
            Subject = "rollout", Stack = last.Stack, About = last.Stack, Part = $"{last.Number}",
            Problem = $"an apply of stack {last.Stack} has failed and was rolled back: {last.Failure.Reason}",
            Remedy = $"read orc events {last.Stack}, and apply a corrected file",
        };

    private static ServiceVersion? FindRolledBack(Service service) =>
        service.History.LastOrDefault(v => v.Version == service.Rollout?.RolledBack && v.Message.Length > 0);
}

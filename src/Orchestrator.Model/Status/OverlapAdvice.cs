using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Status;

/// <summary>No file shows that its program takes a lock, so the default order starts it twice. The failure of that
/// update is the only moment at which its author can learn of the key.</summary>
internal static class OverlapAdvice
{
    private const string Text = $"it ran beside the old replica, so {DefaultKeys.AdviceForSoleProgram}";

    /// <summary>Returns whether the default order has run a new replica beside an old one, and it does not serve.
    /// </summary>
    public static bool Suits(Service service, IEnumerable<Replica> replicas) =>
        service.IsUnderWay() && !service.IsRollback() && service.Spec.Update.IsDefault(DefaultKeys.Order)
        && replicas.Where(replica => replica.ServiceId == service.Id).GroupBy(replica => replica.Slot).Any(slot =>
            slot.Any(old => old.SpecRevision != service.SpecRevision && Runs(old)
                && InnerPorts.MayBeCalled(old, service.Spec))
            && slot.Any(next => next.SpecRevision == service.SpecRevision && HasRunInVain(next)));

    public static string AddTo(string reason, Service service) =>
        reason.Contains(Text, StringComparison.Ordinal) ? reason
            : $"{reason}{(reason.Length > 0 ? "; " : "")}{Text}{DescribeFirstStep(service)}";

    // The key alone makes no new version. The old replica would stop while the failed one waits for its next attempt.
    private static string DescribeFirstStep(Service service) =>
        service.Spec.Update.FailureAction == FailureAction.Rollback ? ""
            : $", and apply that after `orc rollback {service.Id}`";

    private static bool Runs(Replica replica) =>
        replica.Desired == DesiredState.DesiredRunning && replica.State() == ReplicaState.Running;

    // A missing image and a lack of memory have causes of their own.
    private static bool HasRunInVain(Replica replica) => !replica.IsServing()
        && replica.Observed is { OomKilled: false } observed && (observed.StartedMs > 0 || replica.RunningMs > 0);
}

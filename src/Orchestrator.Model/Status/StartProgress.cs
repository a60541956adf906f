namespace Orchestrator.Model.Status;

/// <summary>Lets a service count as up once its replicas have started, even if they are unhealthy or have ended.
/// The update of a good version counts only when it is complete, because the cluster may still roll it back.</summary>
internal sealed class StartProgress(WatchStackResponse stack, AppliedChange change)
{
    public List<ServiceProgress> Relax(List<ServiceProgress> found)
    {
        var judged = stack.Services.Where(status => change.Judged?.Contains(status.Service.Name) != false).ToList();
        var started = judged.Where(HasStarted).Select(status => status.Service.Name).ToHashSet();
        // The failure of such a service is the reason why another one never starts.
        var awaited = judged.Where(status => !started.Contains(status.Service.Name))
            .SelectMany(status => status.Service.Spec.DependsOn).Select(needed => needed.Service).ToHashSet();
        return found.ConvertAll(service => started.Contains(service.Name) && !awaited.Contains(service.Name)
            && !service.AwaitsData && service.Outcome is Outcome.Waiting or Outcome.Working or Outcome.Failed
            ? AsStarted(service) : service);
    }

    private static ServiceProgress AsStarted(ServiceProgress service) => service with
    {
        Outcome = Outcome.Up,
        Good = service.Asked,
        OnlyStarted = true,
        Warning = service.Outcome == Outcome.Failed || service.Culprit?.FailuresInRow > 0
            ? $"service {service.Name} has started, but does not stay up: {service.Detail}" : "",
    };

    private bool HasStarted(ServiceStatus status)
    {
        var service = status.Service;
        var slots = stack.Replicas
            .Where(replica => (replica.ServiceId, replica.SpecRevision) == (service.Id, service.SpecRevision))
            .Where(replica => replica.Observed?.StartedMs > 0 && replica.Desired == DesiredState.DesiredRunning)
            .Select(replica => replica.Slot).Distinct();
        return slots.Count() >= status.Asked && status.Misplaced == 0 && change.LeftVersion(service) is null
            && !service.HasNoTraffic() && !(service.IsUnderWay() && service.LastGood() is not null);
    }
}

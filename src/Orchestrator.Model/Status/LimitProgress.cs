namespace Orchestrator.Model.Status;

/// <summary>Judges a service whose replicas get another level or egress list.</summary>
internal static class LimitProgress
{
    public static ServiceProgress Of(
        ServiceStatus status, IEnumerable<Replica> replicas, WaitSoFar waiting, AppliedChange change)
    {
        var service = status.Service;
        // A demand is not to blame for replicas that were in trouble before it.
        bool Counts(Replica each) =>
            each.CreatedRevision >= change.Revision || (change.Demanded is null && each.IsLive());
        var missing = replicas.Where(replica => replica.ServiceId == service.Id && Counts(replica))
            .GroupBy(replica => (replica.Slot, replica.SpecRevision), (_, all) => all.MaxBy(r => r.CreatedRevision)!)
            .Where(newest => newest.Desired == DesiredState.DesiredRunning && !newest.IsServing()
                && !newest.IsDone(service.Spec))
            .ToList();
        var good = Math.Max(0, status.Serving - status.OldLimits);
        var found = new ServiceProgress(service.Name, good, status.Asked, Outcome.Up, "", null)
        {
            Serving = status.Serving,
        };
        if (missing.Count > 0)
            return ServerProgress.Lacking(found, missing, service.Spec, waiting);
        return status.OldLimits == 0 ? found : found with
        {
            Outcome = Outcome.Waiting,
            Detail = $"replicas with the earlier isolation: {status.OldLimits}",
        };
    }
}

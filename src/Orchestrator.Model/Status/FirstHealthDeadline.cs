using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Status;

/// <summary>Ends the wait for a replica that writes data and does not become healthy. Its node never stops it for that
/// reason, so no failure of a replica would end the wait.</summary>
internal static class FirstHealthDeadline
{
    /// <summary>Returns a failure if the rollout has stopped or passed its deadline, and else null.</summary>
    /// <param name="status">The service.</param>
    /// <param name="missing">Its newest replicas that do not serve.</param>
    /// <param name="waiting">The time that the command has waited.</param>
    public static ServiceProgress? Judge(ServiceStatus status, List<Replica> missing, WaitSoFar waiting)
    {
        if (missing.Find(IsOverdue) is not { } replica || WhyLate(status.Service, replica, waiting) is not { } why)
            return null;
        var detail = $"{why}, but the replica runs on: {ServiceProgress.Words(replica, missing.Count)}";
        return new ServiceProgress(status.Service.Name, status.Running, status.Asked, Outcome.Failed, detail, replica);
    }

    // A starting replica has a message only after its check has used up its retries.
    private static bool IsOverdue(Replica replica) => replica.MayBeImporting() && replica.Observed.Message.Length > 0;

    private static string? WhyLate(Service service, Replica replica, WaitSoFar waiting)
    {
        var isPaused = service.IsPausedByFailure();
        // A rollout that was paused after a crash continues by itself when the next replica works.
        if (isPaused && replica.FailuresInRow == 0)
            return "the rollout is paused";
        // The cluster does not judge a first version, because there is no earlier one to return to.
        var isUnjudged = service.History.Count == 0 && service.IsUnderWay();
        var deadlineMs = service.Spec.Update?.ProgressDeadlineMs ?? 0;
        return (isPaused || isUnjudged) && deadlineMs > 0 && waiting.Waited.TotalMilliseconds >= deadlineMs
            ? $"the deadline of {Amount.Seconds(deadlineMs)} has passed" : null;
    }
}

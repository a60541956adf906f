namespace Orchestrator.Model.Status;

/// <summary>Follows a stack after a change, until every service is up and every job is complete. `orc apply` and the
/// API both use it, so that they agree.</summary>
/// <param name="limit">The time limit. Null means five minutes for services and no limit for jobs.</param>
/// <param name="settle">The time for which all services must stay up, because a program that crashes at its start also
/// runs for a moment.</param>
public sealed class StackJudge(string stack, AppliedChange change, TimeSpan? limit, TimeSpan settle)
{
    public static readonly TimeSpan UsualLimit = TimeSpan.FromMinutes(5), UsualSettle = TimeSpan.FromMilliseconds(500);

    // The cluster takes a failed apply back within a moment, unless it may not.
    private static readonly TimeSpan RollbackLimit = TimeSpan.FromSeconds(3);

    private static readonly Verdict s_waiting = new(VerdictState.Waiting, "", []);

    private readonly JobFailures _failures = new(change.Revision);
    private WatchStackResponse? _latest;
    private TimeSpan _began;
    private TimeSpan? _upSince, _dueSince;
    private int _jobsDone;

    /// <param name="next">The state of the stack, or null if no new one has arrived.</param>
    /// <param name="now">The time since the wait began.</param>
    public Verdict Judge(WatchStackResponse? next, TimeSpan now)
    {
        _latest = next?.Revision >= change.Revision ? next : _latest;
        if (_latest is null)
            return JudgeTime([], now);
        if (!_latest.Exists)
            return Failed($"stack {stack} was removed by somebody else while this command waited", []);
        var notes = _failures.Follow(_latest);
        var services = ServiceProgress.Of(_latest, new WaitSoFar(now - _began, _failures.Counts), change);
        BeginAgainAfterJobs(services, now);
        var verdict = (JudgeRollback(_latest, services, now) ?? Judge(services, now)) with
        {
            Services = services,
            Notes = notes,
        };
        return verdict.State == VerdictState.Failed ? Advise(verdict, _latest) : verdict;
    }

    // The command that follows a failed apply must find the whole stack at its earlier versions.
    private Verdict? JudgeRollback(WatchStackResponse latest, IReadOnlyList<ServiceProgress> services, TimeSpan now)
    {
        _dueSince = latest.RollbackIsDue ? _dueSince ?? now : null;
        if (now - _dueSince < RollbackLimit)
            return s_waiting;
        if (latest.Failure is not { } failure || change.Revision < failure.Revision
            || change.Revision >= latest.StackRevision)
            return null;
        var causes = services.Where(s => s.Outcome == Outcome.Failed && failure.Services.Contains(s.Name)).ToList();
        return Failed(
            $"service {failure.Services[0]} does not start, so the whole apply was rolled back"
            + (causes.Count == 0 ? $": {failure.Reason}" : ""), causes);
    }

    // The message of a rollback has this advice, too, but a wait can also fail without a rollback.
    private static Verdict Advise(Verdict failed, WatchStackResponse latest)
    {
        var services = latest.Services.Select(each => each.Service).Where(s => OverlapAdvice.Suits(s, latest.Replicas));
        ServiceProgress Explain(ServiceProgress progress) =>
            failed.Causes.Contains(progress) && services.FirstOrDefault(s => s.Name == progress.Name) is { } service
                ? progress with { Detail = OverlapAdvice.AddTo(progress.Detail, service) } : progress;
        return failed with
        {
            Causes = [.. failed.Causes.Select(Explain)],
            Services = [.. failed.Services.Select(Explain)],
        };
    }

    /// <summary>Returns the verdict on a stack in which the cluster has no work left.</summary>
    public static Verdict Conclude(string stack, IEnumerable<ServiceProgress> services)
    {
        var waiting = services.Where(s => s.WaitsForPerson).OrderByDescending(s => s.Outcome).ToList();
        return waiting.Count == 0 ? new Verdict(VerdictState.Up, "", []) : new Verdict(
            VerdictState.WaitsForPerson, $"stack {stack} waits for a person: {waiting[0].Detail}", waiting);
    }

    private Verdict Judge(IReadOnlyList<ServiceProgress> services, TimeSpan now)
    {
        var missing = services.Where(s => s.Outcome != Outcome.Up && !s.WaitsForPerson).ToList();
        _upSince = missing.Count > 0 ? null : _upSince ?? now;
        if (services.Count == 0 || now - _upSince >= settle)
            return Conclude(stack, services);
        if (missing.Find(s => s.Outcome == Outcome.Replaced) is { } replaced)
            return Failed($"stack {stack} does not run what was applied", [replaced]);
        return missing.Find(s => s.Outcome == Outcome.Failed) is { Name: var name } failed
            ? Failed(failed.IsJob ? $"job {name} has failed" : $"service {name} does not start", [failed])
            : JudgeTime(missing, now);
    }

    private Verdict JudgeTime(List<ServiceProgress> missing, TimeSpan now)
    {
        var works = missing.Count > 0 && missing.TrueForAll(s => s.Outcome == Outcome.Working);
        if (now - _began < (limit ?? UsualLimit) || (works && limit is null))
            return s_waiting;
        var time = Amount.Seconds((long)(limit ?? UsualLimit).TotalMilliseconds);
        var unseen = _latest is null ? ": no server shows it" : "";
        return !works ? Failed($"stack {stack} is not up after {time}{unseen}", missing) : new(
            VerdictState.StillWorking,
            $"stack {stack} is not ready after {time}, but nothing has failed, and the cluster continues to deploy it",
            missing);
    }

    // The services that depend on a job can start only when it is complete, and then need the full time. So do those
    // whose data has moved.
    private void BeginAgainAfterJobs(IReadOnlyList<ServiceProgress> services, TimeSpan now)
    {
        var done = services.Count(s => s is { IsJob: true, Outcome: Outcome.Up });
        var movesData = services.Any(s => s is { AwaitsData: true, Outcome: Outcome.Working });
        if ((done > _jobsDone || movesData) && limit is null)
            _began = now;
        _jobsDone = done;
    }

    private static Verdict Failed(string message, List<ServiceProgress> causes) =>
        new(VerdictState.Failed, message, causes);
}

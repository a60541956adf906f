using Grpc.Core;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Waiting;

/// <summary>Waits until every service of a stack is up and every job is complete. It shows the progress, and explains
/// why a service does not come up.</summary>
/// <param name="session">The running command.</param>
/// <param name="stack">The name of the stack.</param>
/// <param name="change">The change for which the command waits.</param>
/// <param name="limit">The time limit. Null means five minutes for services and no limit for jobs.</param>
/// <param name="settle">The time for which all services must stay up.</param>
internal sealed class StackWait(Session session, string stack, AppliedChange change, TimeSpan? limit, TimeSpan settle)
{
    public static readonly TimeSpan UsualLimit = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(100);

    private readonly ProgressView _view = new(session);
    private long _began = session.Time.GetTimestamp();
    private long? _upSince;
    private int _jobsDone;

    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        using var watching = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var watch = new StackWatch(session, stack);
        var pump = watch.PumpAsync(watching.Token);
        try
        {
            return await JudgeAsync(watch, cancellation);
        }
        catch (Exception e) when (cancellation.IsCancellationRequested && e is OperationCanceledException or RpcException)
        {
            session.Error.WriteLine(
                $"orc: stopped waiting, but the cluster continues to deploy the stack; `orc ps {stack}` shows its "
                + "state");
            return ExitCode.Interrupted;
        }
        finally
        {
            await watching.CancelAsync();
            await pump;
        }
    }

    private TimeSpan Waited => session.Time.GetElapsedTime(_began);

    private async Task<int> JudgeAsync(StackWatch watch, CancellationToken cancellation)
    {
        WatchStackResponse? latest = null;
        var failures = new JobFailures(_view, change.Revision);
        while (true)
        {
            latest = await watch.NextAsync(s_tick, cancellation) is { } next && next.Revision >= change.Revision ? next : latest;
            if (latest is { Exists: false })
                throw new RefusedException($"stack {stack} was removed by somebody else while this command waited");
            if (latest is not null)
                failures.Show(latest);
            var services = latest is null ? [] : ServiceProgress.Of(latest, new WaitSoFar(Waited, failures.Counts), change);
            _view.Show([.. services.Select(s => s.ToLine())]);
            if (latest is not null && IsUp(services))
                return ExitCode.Done;
            if (await EndAsync(services, cancellation) is { } exitCode)
                return exitCode;
        }
    }

    /// <summary>Returns the exit code if the wait is over, or null if it must continue.</summary>
    private async Task<int?> EndAsync(IReadOnlyList<ServiceProgress> services, CancellationToken cancellation)
    {
        var missing = services.Where(s => s.Outcome != Outcome.Up).ToList();
        if (missing.Find(s => s.Outcome == Outcome.Replaced) is { } replaced)
            return await ExplainAsync($"stack {stack} does not run what was applied", [replaced], cancellation);
        if (missing.Find(s => s.Outcome == Outcome.Failed) is { } failed)
            return await ExplainAsync(failed.IsJob ? $"job {failed.Name} has failed"
                : $"service {failed.Name} does not start", [failed], cancellation);
        var works = missing.Count > 0 && missing.TrueForAll(s => s.Outcome == Outcome.Working);
        var time = limit ?? UsualLimit;
        BeginAgainAfterJobs(services);
        if (Waited < time || (works && limit is null))
            return null;
        if (!works)
            return await ExplainAsync($"stack {stack} is not up after {Words(time)}", missing, cancellation);
        await ExplainAsync(
            $"stack {stack} is not ready after {Words(time)}, but nothing has failed, and the cluster continues to "
            + "deploy it",
            missing, cancellation);
        return ExitCode.StillWorking;
    }

    // Starts the default time limit again when a job is complete. The services that depend on the job can start only
    // now, and need the full time.
    private void BeginAgainAfterJobs(IReadOnlyList<ServiceProgress> services)
    {
        var done = services.Count(s => s is { IsJob: true, Outcome: Outcome.Up });
        if (done > _jobsDone && limit is null)
            _began = session.Time.GetTimestamp();
        _jobsDone = done;
    }

    // Returns whether all services have been up for the time `settle`. This is needed because a program that crashes at
    // its start also runs for a moment.
    private bool IsUp(IReadOnlyList<ServiceProgress> services)
    {
        if (services.Any(s => s.Outcome != Outcome.Up))
            _upSince = null;
        else
            _upSince ??= session.Time.GetTimestamp();
        return _upSince is { } since && (services.Count == 0 || session.Time.GetElapsedTime(since) >= settle);
    }

    private async Task<int> ExplainAsync(string sentence, List<ServiceProgress> services, CancellationToken cancellation)
    {
        session.Error.WriteLine($"orc: {sentence}{(services.Count == 0 ? ": no server shows it" : "")}");
        foreach (var service in services)
        {
            session.Error.WriteLine($"orc: {service.Name}: {service.Describe(withDetail: true)}");
            if (service.Culprit is { } culprit && culprit.IsPlaced())
                await LastLines.ShowAsync(session, session.Error, culprit, cancellation);
        }
        return ExitCode.Failed;
    }

    private static string Words(TimeSpan time) => Amount.Seconds((long)time.TotalMilliseconds);
}

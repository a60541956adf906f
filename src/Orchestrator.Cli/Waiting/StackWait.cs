using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Status;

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
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(100);

    private readonly ProgressView _view = new(session);
    private readonly HashSet<string> _updated = [], _paused = [];
    private readonly SlowStops _slowStops = new SlowStops();
    private WatchStackResponse? _latest;

    /// <summary>True if a success ends with the addresses of the services.</summary>
    public bool ListsAddresses { get; init; }

    /// <summary>True if the caller stops the services when it cancels the wait.</summary>
    public bool IsFollowedByStop { get; init; }

    /// <summary>Runs after the account of a failure.</summary>
    public Func<Verdict, CancellationToken, Task>? AfterFailure { get; init; }

    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        using var watching = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var watch = new StackWatch(session, stack);
        var pump = watch.PumpAsync(watching.Token);
        try
        {
            return await JudgeAsync(watch, cancellation);
        }
        catch (Exception e) when (cancellation.IsCancellationRequested && !IsFollowedByStop
            && e is OperationCanceledException or RpcException)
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

    private async Task<int> JudgeAsync(StackWatch watch, CancellationToken cancellation)
    {
        var (judge, began) = (new StackJudge(stack, change, limit, settle), session.Time.GetTimestamp());
        while (true)
        {
            var next = await watch.NextAsync(s_tick, cancellation);
            _latest = next?.Revision >= change.Revision ? next : _latest;
            var verdict = judge.Judge(next, session.Time.GetElapsedTime(began));
            foreach (var note in verdict.Notes.Concat(verdict.State == VerdictState.Waiting ? FindPauses() : []))
                _view.Note($"orc: {note}");
            foreach (var note in _slowStops.Next(next?.Replicas ?? []))
                _view.Note($"orc: {note}");
            _view.Show([.. verdict.Services.Select(KeepWords).Select(ProgressLine.Of)]);
            if (verdict.State == VerdictState.Waiting)
                continue;
            var account = new StackAccount(session, _latest ?? new WatchStackResponse());
            if (verdict.State != VerdictState.Up && !verdict.IsPlanned)
                return await FailAsync(account, verdict, cancellation);
            if (ListsAddresses)
                await account.ListAddressesAsync(verdict, cancellation);
            session.Warn(verdict.Warnings);
            return ExitCode.Done;
        }
    }

    private async Task<int> FailAsync(StackAccount account, Verdict verdict, CancellationToken cancellation)
    {
        var code = await account.ExplainAsync(
            verdict with { Causes = [.. verdict.Causes.Select(KeepWords)] }, cancellation);
        if (code == ExitCode.Failed && AfterFailure is not null)
            await AfterFailure(verdict, cancellation);
        return code;
    }

    private ServiceProgress KeepWords(ServiceProgress service)
    {
        if (service.Serving > service.Good && service.Good == 0)
            _updated.Add(service.Name);
        return service with { IsUpdate = _updated.Contains(service.Name) };
    }

    // The wait goes on, because a replica that serves at last resumes the rollout.
    private List<string> FindPauses() =>
    [
        .. from status in _latest?.Services ?? []
           let service = status.Service
           where service.IsPausedByFailure() && service.SpecRevision >= change.Revision && _paused.Add(service.Name)
           select $"{service.Name}: the rollout has paused: {Text.OneLine(service.Rollout.Message)}",
    ];
}

using System.Security.Cryptography;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Replicas;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Rehearsals;

/// <summary>Starts a rehearsal, awaits its verdict, and removes it.</summary>
internal sealed class RehearsalRun(LeaderWork work, Rehearsal rehearsal)
{
    public const string User = "cluster:rehearsal";

    private const int ShownLines = 10, MaxLineLength = 300, NameDigits = 6;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100), MaxTime = TimeSpan.FromHours(6);
    private static readonly TimeSpan ObstacleTimeout = TimeSpan.FromSeconds(20), LogTimeout = TimeSpan.FromSeconds(3);

    private long? _blockedAt;

    /// <summary>The operations that its images need.</summary>
    public IReadOnlyList<Operation> Preceding { private get; init; } = [];

    /// <summary>The secrets and files of a release that the state lacks.</summary>
    public IReadOnlyList<Secret> Contents { private get; init; } = [];

    /// <inheritdoc cref="StackJudge" path="/param[@name='limit']"/>
    public TimeSpan? Limit { private get; init; }

    /// <summary>The time for which the services must stay up. Without a health check, nothing else shows a failure.
    /// </summary>
    public required TimeSpan Settle { private get; init; }

    /// <summary>Examines the volumes before any service is judged, and returns an error or null.</summary>
    public Func<CancellationToken, Task<string?>> Examine { private get; init; } = _ => Task.FromResult<string?>(null);

    private ClusterState State => work.Store.State;

    private TimeProvider Time => work.Settings.Time;

    /// <summary>A node that is down blocks the name of a removed preview, so each rehearsal has a new one.</summary>
    public static string NewName() => $"rehearsal-{RandomNumberGenerator.GetHexString(NameDigits, lowercase: true)}";

    public static Operation RemovalOf(string stack) => new Operation { RemoveStack = new RemoveStack { Name = stack } };

    public async Task<RehearsalResult> RunAsync(CancellationToken cancellation)
    {
        if (rehearsal.Obstacle is { } obstacle)
            return new RehearsalResult(Obstacle: obstacle);
        var put = new PutStack(rehearsal.ToPut(User)) { Secrets = { Contents } };
        using var limit = new TimeLimit(MaxTime, Time, cancellation, work.Lost);
        try
        {
            var made = await work.Proposals.ProposeAsync([.. Preceding, new Operation { PutStack = put }], work.Lost);
            return made.Refusal is { } refusal ? new RehearsalResult(Obstacle: refusal.Message)
                : await AwaitAsync(made.Revision, limit.Token);
        }
        catch (OperationCanceledException) when (limit.IsExpired)
        {
            return new RehearsalResult($"it did not end within {limit}");
        }
        finally
        {
            if (State.Stacks.ContainsKey(rehearsal.Stack))
                await work.Proposals.ProposeAsync([RemovalOf(rehearsal.Stack)], work.Lost);
        }
    }

    private async Task<RehearsalResult> AwaitAsync(ulong revision, CancellationToken stop)
    {
        if (await AwaitDataAsync(stop) is { HasPassed: false } missing)
            return missing;
        if (await Examine(stop) is { } error)
            return new RehearsalResult(error);
        var result = await JudgeAsync(rehearsal.ChangeAt(revision), Settle, stop);
        if (!result.HasPassed || rehearsal.Check is not { } job)
            return result;
        var start = new ScaleService { ServiceId = ServiceIds.Of(rehearsal.Stack, job.Name), Replicas = 1 };
        var started = await work.Proposals.ProposeAsync([new Operation { ScaleService = start }], stop);
        var change = new AppliedChange(started.Revision) { Judged = [job.Name], Completing = [job.Name] };
        return started.Refusal is { } refusal ? new RehearsalResult(Obstacle: refusal.Message)
            : await JudgeAsync(change, TimeSpan.Zero, stop);
    }

    private async Task<RehearsalResult> AwaitDataAsync(CancellationToken stop)
    {
        while (true)
        {
            var data = State.Stacks.GetValueOrDefault(rehearsal.Stack)?.PreviewData;
            if (data?.Phase == PreviewDataPhase.Open)
                return new RehearsalResult();
            if (FindObstacle(isFinal: data?.Phase != PreviewDataPhase.Copying) is { } obstacle)
                return new RehearsalResult(Obstacle: obstacle);
            if (data?.Phase == PreviewDataPhase.Failed)
                return new RehearsalResult(data.Problem);
            await Task.Delay(Pause, Time, stop);
        }
    }

    private async Task<RehearsalResult> JudgeAsync(AppliedChange change, TimeSpan settle, CancellationToken stop)
    {
        var (judge, began) = (new StackJudge(rehearsal.Stack, change, Limit, settle), Time.GetTimestamp());
        while (true)
        {
            var seen = ServiceCounts.OfStack(State, rehearsal.Stack);
            var verdict = judge.Judge(seen, Time.GetElapsedTime(began));
            if (verdict.State == VerdictState.Up)
                return new RehearsalResult();
            if (FindObstacle(isFinal: verdict.State != VerdictState.Waiting) is { } obstacle)
                return new RehearsalResult(Obstacle: obstacle);
            if (verdict.State != VerdictState.Waiting)
                return await FailAsync(seen, verdict, stop);
            await Task.Delay(Pause, Time, stop);
        }
    }

    // A node that is silent for a moment, or room that is being made, must not end the rehearsal.
    private string? FindObstacle(bool isFinal)
    {
        var obstacle = RehearsalObstacles.Find(State, rehearsal.Stack);
        _blockedAt = obstacle is null ? null : _blockedAt ?? Time.GetTimestamp();
        return isFinal || (_blockedAt is { } at && Time.GetElapsedTime(at) > ObstacleTimeout) ? obstacle : null;
    }

    private async Task<RehearsalResult> FailAsync(WatchStackResponse seen, Verdict verdict, CancellationToken stop)
    {
        var details = verdict.Causes.Take(1).Select(cause => cause.Detail).Where(detail => detail.Length > 0);
        var witness = verdict.Causes.Select(cause => FailureAccount.Of(seen, cause).Witness).FirstOrDefault();
        var message = verdict.Message.Replace($"stack {rehearsal.Stack}", "the copy", StringComparison.Ordinal);
        return new RehearsalResult(string.Join(": ", details.Prepend(message)))
        {
            Log = witness is null ? [] : await ReadLogAsync(witness, stop),
        };
    }

    private async Task<List<string>> ReadLogAsync(Replica replica, CancellationToken stop)
    {
        var lines = new List<string>();
        ValueTask AddAsync(List<LogLine> read, CancellationToken _)
        {
            foreach (var line in read.Where(line => line.Error.Length == 0).Take(ShownLines - lines.Count))
                lines.Add($"{line.ReplicaName} | {ShortText.Line(line.Text.ToStringUtf8(), MaxLineLength)}");
            return ValueTask.CompletedTask;
        }

        using var limit = new TimeLimit(LogTimeout, Time, stop);
        await new ReplicaLog(work, replica, new LogsRequest { Tail = ShownLines }, AddAsync).ReadAsync(limit.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return lines;
    }
}

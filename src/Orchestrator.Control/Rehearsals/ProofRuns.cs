using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Leading;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Rehearsals;

namespace Orchestrator.Control.Rehearsals;

/// <summary>Starts stacks from their backups: by the schedule, and when a user asks. Only one runs at a time.</summary>
internal sealed class ProofRuns(LeaderWork work)
{
    // A large database needs long to repair itself from its log.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(30), Settle = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(20);

    private readonly Channel<bool> _turn = Channel.CreateBounded<bool>(1);

    private long NowMs => work.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task RunAsync(CancellationToken stop)
    {
        await work.Sessions.Returned.WaitAsync(stop);
        while (true)
        {
            await Tick.NextAsync(Pause, work.Clock, stop);
            if (work.Key() is null || Proofs.FindDue(work.Store.State, NowMs) is not { } stack)
                continue;
            if (Proofs.FindCostLimit(work.Store.State, stack) is { } limit)
                await RecordAsync(stack, new RehearsalResult(Obstacle: limit), new BackupProof());
            else
                await ProveAsync(stack, stop);
        }
    }

    public async Task<RehearseBackupsResponse> ProveAsync(string stack, CancellationToken stop)
    {
        await _turn.Writer.WriteAsync(true, stop);
        try
        {
            var (backups, began) = (new BackupRehearsal(work, stack), work.Settings.Time.GetTimestamp());
            var result = await TryAsync(stack, backups, stop);
            var facts = new BackupProof
            {
                BackupMs = backups.BackupMs,
                DurationMs = (long)work.Settings.Time.GetElapsedTime(began).TotalMilliseconds,
            };
            return new RehearseBackupsResponse
            {
                Proof = await RecordAsync(stack, result, facts), Log = { result.Log }, Warnings = { backups.Warnings },
            };
        }
        finally
        {
            _turn.Reader.TryRead(out _);
        }
    }

    private async Task<RehearsalResult> TryAsync(string stack, BackupRehearsal backups, CancellationToken stop)
    {
        var name = RehearsalRun.NewName();
        if (PreviewNames.FindError(stack, name) is { } error)
            return new RehearsalResult(Obstacle: error);
        try
        {
            var rehearsal = await backups.PlanAsync(RehearsalKind.Proof, name, stop);
            var run = new RehearsalRun(work, rehearsal)
            {
                Limit = StartTimeout, Settle = Settle, Examine = limit => backups.CompareAsync(rehearsal, limit),
            };
            return rehearsal.Gap is { } gap ? new RehearsalResult(gap) : await run.RunAsync(stop);
        }
        catch (RpcException e) when (!stop.IsCancellationRequested)
        {
            return new RehearsalResult(e.Status.Detail);
        }
    }

    private async Task<BackupProof> RecordAsync(string stack, RehearsalResult result, BackupProof facts)
    {
        var proof = result.Obstacle is { } obstacle
            ? new BackupProof { Stack = stack, SkippedMs = NowMs, Skipped = obstacle }
            : new BackupProof(facts) { Stack = stack, AtMs = NowMs, Error = result.Error ?? "" };
        var outcome = result.HasPassed ? "passed" : result.Error is null ? "no verdict" : "failed";
        var call = new AuditRecord
        {
            AtMs = NowMs, User = RehearsalRun.User, Method = "Api/RehearseBackups", Stack = stack,
            Action = $"rehearse the backups of stack {stack}: {outcome}",
        };
        work.Logger.LogInformation("the rehearsal of the backups of stack {Stack}: {Outcome}", stack, outcome);
        await work.Proposals.ProposeAsync(
            [new Operation { NoteProof = proof }], work.Lost, new Actor(Actors.Leader) { Call = call });
        return proof;
    }
}

using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Control.Volumes;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Units;

namespace Orchestrator.Control.PreviewCopies;

/// <summary>Tries to copy the data of one preview, until the state has the copy or the reason for its failure.
/// </summary>
internal sealed class PreviewCopy(LeaderWork work, string stack, ulong madeRevision)
{
    // Each attempt reads all files of the parent, and may pause it. So only lost connections get further attempts.
    private const int AttemptsMost = 6;

    private static readonly TimeSpan s_patience = TimeSpan.FromHours(6);
    private static readonly Backoff Pauses = new Backoff(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    private int _attempts;

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (!await TryAsync(cancellation))
            await Task.Delay(Pauses.After(_attempts + 1), work.Settings.Time, cancellation);
    }

    /// <returns>False if it must be tried again.</returns>
    private async Task<bool> TryAsync(CancellationToken cancellation)
    {
        var state = work.Store.State;
        var preview = state.Stacks.GetValueOrDefault(stack);
        if (preview?.PreviewData is not { } data || data.MadeRevision != madeRevision)
            return true;
        // The files of backups need no step on the parent's nodes.
        var plan = data.Volumes[0].Backup.Length > 0 ? new CopyPlan([]) : CopyPlan.Create(state, preview);
        if (plan.Obstacle is { } obstacle)
            return await (plan.IsHopeless ? FailAsync(obstacle) : DelayAsync(obstacle));
        using var limit = new TimeLimit(s_patience, work.Settings.Time, cancellation);
        try
        {
            await DelayAsync("");
            return await CopyAsync(plan, data, limit.Token);
        }
        catch (Exception) when (limit.IsExpired)
        {
            return await FailAsync($"it did not end within {s_patience.TotalHours:0} hours");
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested && e is not NotLeaderException)
        {
            var problem = e is RpcException refusal ? refusal.Status.Detail : e.Message;
            return await RetryAsync(problem, e is not NodeRefusalException || !plan.IsCurrent(work.Store.State));
        }
    }

    // Nodes delete the arrivals that the state does not name after the transfer.
    private async Task<bool> CopyAsync(CopyPlan plan, PreviewData data, CancellationToken cancellation)
    {
        using var transfer = work.Get<RunningTransfers>().Begin(work.Store.State);
        var arrivals = plan.Steps.Count == 0 ? await new BackupCopy(work, transfer).RunAsync(data, cancellation) : [];
        foreach (var step in plan.Steps)
            arrivals.AddRange(await new StepCopy(work, transfer, step).RunAsync(cancellation));
        if (!plan.IsCurrent(work.Store.State))
            return await RetryAsync("a volume of the parent was moved or restored during the copy", mayHelp: true);
        cancellation.ThrowIfCancellationRequested();
        var done = new NotePreviewData { Phase = PreviewDataPhase.Cleaning, Arrivals = { arrivals } };
        if (await NoteAsync(done) is { } refusal)
            return await FailAsync(refusal.Message);
        work.Logger.LogInformation("preview {Stack} has got a copy of {Count} volumes", stack, arrivals.Count);
        return true;
    }

    private Task<bool> RetryAsync(string problem, bool mayHelp) =>
        mayHelp && ++_attempts < AttemptsMost ? DelayAsync(problem) : FailAsync(problem);

    private async Task<bool> DelayAsync(string problem)
    {
        if (work.Store.State.Stacks.GetValueOrDefault(stack)?.PreviewData is { } data && data.Problem != problem)
            await NoteAsync(new NotePreviewData { Phase = PreviewDataPhase.Copying, Problem = problem });
        return false;
    }

    private async Task<bool> FailAsync(string problem)
    {
        if (await NoteAsync(new NotePreviewData { Phase = PreviewDataPhase.Failed, Problem = problem }) is null)
            work.Logger.LogWarning("preview {Stack} gets no data: {Problem}", stack, problem);
        return true;
    }

    // The outcome must be known before the transfer ends, so only the loss of the leadership cancels this.
    private async Task<Refusal?> NoteAsync(NotePreviewData note)
    {
        (note.Stack, note.MadeRevision) = (stack, madeRevision);
        return (await work.Proposals.ProposeAsync([new Operation { NotePreviewData = note }], work.Lost)).Refusal;
    }
}

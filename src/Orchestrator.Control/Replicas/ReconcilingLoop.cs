using System.Diagnostics;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Metrics;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Replicas;

/// <summary>
/// Runs the reconciler, which starts and stops replicas until they match what users asked for. This happens on the
/// leader, after every change of the state and whenever a back-off ends.
/// </summary>
internal sealed class ReconcilingLoop(ReplicatedStore store, LeaderProposals proposals, TimeProvider time, ControlMetrics metrics)
{
    // The pause lets several reports arrive before the reconciler runs again, so that one run handles all of them.
    private static readonly TimeSpan s_debounce = TimeSpan.FromMilliseconds(3), s_pauseAfterRefusal = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_longestWait = TimeSpan.FromHours(1);

    // The largest size of the operations in one change. It is half of the limit for a change, because the other parts
    // of the change also need room in the log entry.
    private const int BytesMax = ReplicatedStore.ChangeBytesMax / 2;

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var state = store.State;
            var result = Reconcile(state);
            if (result.Operations.Count > 0 && (await proposals.ProposeAsync(Beginning(result.Operations), cancellation)).Refusal is not null)
                await Task.Delay(s_pauseAfterRefusal, time, cancellation);
            await WaitAsync(state.Revision, result.NextWakeMs, cancellation);
            await Task.Delay(s_debounce, time, cancellation);
        }
    }

    /// <summary>
    /// Returns the first operations that fit into one change. The reconciler finds the others again when it runs next.
    /// </summary>
    internal static IReadOnlyList<Operation> Beginning(IReadOnlyList<Operation> operations)
    {
        var bytes = 0;
        return [.. operations.TakeWhile((operation, i) => (bytes += operation.CalculateSize()) <= BytesMax || i == 0)];
    }

    private ReconcileResult Reconcile(ClusterState state)
    {
        var started = Stopwatch.GetTimestamp();
        var result = Reconciler.Reconcile(state, NowMs, (ulong)Random.Shared.NextInt64());
        metrics.Reconciled(Stopwatch.GetElapsedTime(started), result.Operations.Count);
        return result;
    }

    private async Task WaitAsync(ulong revision, long? wakeMs, CancellationToken cancellation)
    {
        var wait = wakeMs is { } at ? TimeSpan.FromMilliseconds(Math.Max(1, at - NowMs)) : s_longestWait;
        using var wake = new TimeLimit(wait < s_longestWait ? wait : s_longestWait, time, cancellation);
        try
        {
            await store.WaitForRevisionAfterAsync(revision, wake.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // Nothing has changed, but a back-off has ended, so the reconciler runs again.
        }
    }

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();
}

using System.Runtime.CompilerServices;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;

namespace Orchestrator.Control.Stacks;

/// <summary>Follows a stack or the cluster. A watch ends when this server stops leading, because a server that is cut
/// off would send an outdated state for ever.</summary>
internal sealed class Watches(ReplicatedStore store, Leader leader, TimeProvider time)
{
    // A client needs to see the progress, but not every change.
    private static readonly TimeSpan s_stackPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_clusterPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(100);

    public async Task WatchStackAsync(
        WatchStackRequest request, IServerStreamWriter<WatchStackResponse> responses, Caller _,
        CancellationToken cancellation)
    {
        using var stop = await BeginAsync(cancellation);
        WatchStackResponse? sent = null;
        for (var state = store.State; ; state = await NextAsync(state, s_stackPause, stop.Token))
        {
            var seen = ServiceCounts.OfStack(state, request.Stack);
            // Every change of the cluster raises the revision, even if it does not concern the stack.
            sent?.Revision = seen.Revision;
            if (!seen.Equals(sent))
                await responses.WriteAsync(sent = seen, stop.Token);
        }
    }

    public async Task WatchClusterAsync(
        Nothing _, IServerStreamWriter<ClusterUpdate> responses, Caller caller, CancellationToken cancellation)
    {
        using var stop = await BeginAsync(cancellation);
        var updates = new ClusterUpdates(caller.Rights.Has(Right.Secrets, Rights.Cluster));
        while (true)
        {
            var state = store.State;
            if (updates.Next(caller.See(state), time.GetUtcNow().ToUnixTimeMilliseconds()) is { } update)
                await responses.WriteAsync(update, stop.Token);
            await Task.Delay(s_clusterPause, time, stop.Token);
            if (!updates.AwaitsTime)
                await store.WaitForRevisionAfterAsync(state.Revision, stop.Token);
        }
    }

    public async Task AwaitAsync(
        AwaitStackRequest request, IServerStreamWriter<StackVerdict> responses, Caller _,
        CancellationToken cancellation)
    {
        await foreach (var verdict in JudgeAsync(request, cancellation))
            await responses.WriteAsync(verdict, cancellation);
    }

    /// <summary>Returns each new verdict on an apply, up to the final one.</summary>
    /// <param name="kept">The services that the apply has left alone.</param>
    public async IAsyncEnumerable<StackVerdict> JudgeAsync(
        AwaitStackRequest request, [EnumeratorCancellation] CancellationToken cancellation,
        IEnumerable<string>? kept = null)
    {
        using var stop = await BeginAsync(cancellation);
        var (judge, began) = (CreateJudge(request, kept ?? []), time.GetTimestamp());
        for (StackVerdict? sent = null; sent is null or { State: VerdictState.Waiting };)
        {
            await Task.Delay(sent is null ? TimeSpan.Zero : s_tick, time, stop.Token);
            var seen = ServiceCounts.OfStack(store.State, request.Stack);
            var verdict = judge.Judge(seen, time.GetElapsedTime(began)).ToMessage();
            if (!verdict.Equals(sent))
                yield return sent = verdict;
        }
    }

    public static TimeSpan? LimitOf(long timeoutMs) => timeoutMs is < 0 or > int.MaxValue
        ? throw Refusals.Invalid($"timeoutMs is {timeoutMs}; it must be 0 to {int.MaxValue}")
        : timeoutMs == 0 ? null : TimeSpan.FromMilliseconds(timeoutMs);

    private StackJudge CreateJudge(AwaitStackRequest request, IEnumerable<string> kept)
    {
        var state = store.State;
        var applies = StackCalls.AppliesOf(state, request.Stack);
        var revision = request.Revision > 0 ? request.Revision : state.Stacks[request.Stack].Revision;
        var apply = applies.LastOrDefault(a => a.Revision <= revision && revision <= state.Revision)
            ?? throw Refusals.NotFound($"stack {request.Stack} has no apply with the revision {revision}");
        var change = AppliedChange.Of(new ApplyStackResponse
        {
            Revision = revision, Resolved = apply.Spec, Kept = { kept },
        });
        return new(request.Stack, change, LimitOf(request.TimeoutMs), StackJudge.UsualSettle);
    }

    private async Task<CancellationTokenSource> BeginAsync(CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        return CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
    }

    private async Task<ClusterState> NextAsync(ClusterState last, TimeSpan pause, CancellationToken cancellation)
    {
        await Task.Delay(pause, time, cancellation);
        return await store.WaitForRevisionAfterAsync(last.Revision, cancellation);
    }
}

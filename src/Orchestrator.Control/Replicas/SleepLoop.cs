using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Sleeping;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Replicas;

/// <summary>Lets idle services sleep, and wakes them as soon as a node reports a request.</summary>
internal sealed class SleepLoop(ReplicatedStore store, LeaderProposals proposals, Sessions sessions, TimeProvider time)
{
    // Only time limits need the period. The pause keeps the reports of many nodes from occupying the leader.
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(500), s_pause = TimeSpan.FromMilliseconds(2);

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var news = sessions.Sleep.Listen();
            var state = store.State;
            if (!state.Services.Values.Any(service => service.Sleep is not null))
                await WaitForSleepersAsync(state.Revision, news, cancellation);
            else if (Decide(state) is not { Count: > 0 } operations)
                await WaitAsync(state.Revision, news, cancellation);
            else if ((await proposals.ProposeAsync(operations, cancellation)).Refusal is not null)
                await Task.Delay(s_period, time, cancellation);
            await Task.Delay(s_pause, time, cancellation);
        }
    }

    private IReadOnlyList<Operation> Decide(ClusterState state) =>
        new SleepPlan(state, sessions.ReadSleepFacts(), time.GetUtcNow().ToUnixTimeMilliseconds()).Next();

    // The period keeps a busy cluster from searching all services after each change.
    private async Task WaitForSleepersAsync(ulong revision, Task news, CancellationToken cancellation)
    {
        await Task.WhenAny(news, Task.Delay(s_period, time, cancellation));
        await store.WaitForRevisionAfterAsync(revision, cancellation);
    }

    private async Task WaitAsync(ulong revision, Task news, CancellationToken cancellation)
    {
        using var over = new CancellationTokenSource();
        using var period = new TimeLimit(s_period, time, cancellation, over.Token);
        await Task.WhenAny(news, store.WaitForRevisionAfterAsync(revision, period.Token));
        await over.CancelAsync();
    }
}

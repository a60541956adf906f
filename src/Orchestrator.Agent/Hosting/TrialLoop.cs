using Orchestrator.Engine.Containers;

namespace Orchestrator.Agent.Hosting;

/// <summary>Tries the levels of isolation at the agent's start. It repeats failed trials, because the machine may only
/// have been busy, or may get gVisor later.</summary>
internal sealed class TrialLoop(IsolationTrials trials, TimeProvider time, CancellationToken stop)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1), s_pause = TimeSpan.FromMinutes(1);

    private Task _first = trials.TryAsync(stop);

    /// <summary>Waits only briefly, because leases run out meanwhile. A later result begins a new session.</summary>
    public Task AwaitFirstAsync() => Task.WhenAny(_first, Task.Delay(s_patience, time, stop));

    public async Task RunAsync(CancellationToken attempt)
    {
        // The error of the first trial counts once, so that a later attempt can go on.
        await Interlocked.Exchange(ref _first, Task.CompletedTask).WaitAsync(attempt);
        while (true)
        {
            await Task.Delay(s_pause, time, attempt);
            await trials.TryAsync(attempt);
        }
    }
}

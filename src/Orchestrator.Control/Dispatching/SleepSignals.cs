using Orchestrator.Control.Store;
using Orchestrator.Model;

namespace Orchestrator.Control.Dispatching;

/// <summary>Tells the leader's loop for sleep about new reports, and about the services that the leader needs itself.
/// </summary>
internal sealed class SleepSignals(ReplicatedStore store)
{
    private readonly Lock _lock = new();
    private readonly List<string> _held = [];
    private volatile TaskCompletionSource _news = NewSignal();

    public IReadOnlySet<string> Held
    {
        get
        {
            lock (_lock)
                return _held.ToHashSet();
        }
    }

    /// <summary>Returns a task that ends with the next news. Only the loop may call this.</summary>
    public Task Listen() => (_news = NewSignal()).Task;

    public void Notify() => _news.TrySetResult();

    /// <summary>Wakes the service if it sleeps, and keeps it awake until the result is disposed. It also returns if
    /// waking fails, because a user may want to examine a replica that runs but does not serve.</summary>
    public async Task<IDisposable> KeepAwakeAsync(string serviceId, CancellationToken cancellation)
    {
        lock (_lock)
            _held.Add(serviceId);
        var hold = new Hold(this, serviceId);
        Notify();
        try
        {
            await AwaitAwakeAsync(serviceId, cancellation);
            return hold;
        }
        catch
        {
            hold.Dispose();
            throw;
        }
    }

    // The wait is limited, because waking fails after the service's timeout.
    private async Task AwaitAwakeAsync(string serviceId, CancellationToken cancellation)
    {
        var state = store.State;
        while (state.Services.GetValueOrDefault(serviceId)?.Sleep?.Phase
            is SleepPhase.Drowsy or SleepPhase.Asleep or SleepPhase.Waking)
            state = await store.WaitForRevisionAfterAsync(state.Revision, cancellation);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private sealed class Hold(SleepSignals signals, string serviceId) : IDisposable
    {
        public void Dispose()
        {
            lock (signals._lock)
                signals._held.Remove(serviceId);
        }
    }
}

using Orchestrator.Model;

namespace Orchestrator.Http.Proxy;

/// <summary>Counts the requests of a service with <c>x-orc-sleep</c>, through all changes of routes.</summary>
internal sealed class Sleeper(Sleepers all, ServiceEndpoint endpoint)
{
    private volatile ServiceEndpoint _endpoint = endpoint;
    private volatile TaskCompletionSource _changed = NewSignal();
    private int _open, _monitors, _waiting, _hasEnded;

    public SleepPhase Phase => _endpoint.SleepState?.Phase ?? SleepPhase.Awake;

    /// <summary>The longest time that a request waits.</summary>
    public long TimeoutMs => _endpoint.Sleep.TimeoutMs;

    /// <summary>Completes with the next change of the routes.</summary>
    public Task Changed => _changed.Task;

    public RouteTable<HttpBackend> Routes => all.Routes;

    public void Follow(ServiceEndpoint next) => _endpoint = next;

    public void Announce() => Interlocked.Exchange(ref _changed, NewSignal()).SetResult();

    /// <summary>A request that changes something is never a monitor's, because the node may answer these.</summary>
    public bool IsMonitor(Request request)
    {
        if (!request.IsSafe || request.IsUpgrade)
            return false;
        foreach (var path in _endpoint.Sleep.Ignore)
            if (request.Path.SequenceEqual(path))
                return true;
        return false;
    }

    /// <summary>Counts a request before it reads the routes. It finds no replica, or a look sees it.</summary>
    public void Enter(bool isMonitor) => Interlocked.Increment(ref isMonitor ? ref _monitors : ref _open);

    public void Leave(bool isMonitor)
    {
        if (!isMonitor)
            Volatile.Write(ref _hasEnded, 1);
        Interlocked.Decrement(ref isMonitor ? ref _monitors : ref _open);
    }

    /// <returns>False if too many requests wait. Otherwise the caller must call <see cref="EndWait"/>.</returns>
    public bool TryBeginWait()
    {
        var waiting = Interlocked.Increment(ref _waiting);
        if (waiting == 1)
            all.Want(_endpoint.ServiceId);
        if (waiting <= _endpoint.Sleep.Queue && all.TryTakePlace())
            return true;
        Interlocked.Decrement(ref _waiting);
        return false;
    }

    public void EndWait()
    {
        Interlocked.Decrement(ref _waiting);
        all.FreePlace();
    }

    public void AddTo(IngressUse use)
    {
        var isOpen = Volatile.Read(ref _open) > 0;
        if (Interlocked.Exchange(ref _hasEnded, 0) > 0 || isOpen)
            use.Used.Add(_endpoint.ServiceId);
        if (Volatile.Read(ref _waiting) > 0)
            use.Waiting.Add(_endpoint.ServiceId);
        if (Volatile.Read(ref _monitors) > 0)
            use.Monitored.Add(_endpoint.ServiceId);
    }

    private static TaskCompletionSource NewSignal() =>
        new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
}

namespace Orchestrator.Control.Store.Peers;

/// <summary>Makes the leader send a heartbeat soon after each request to a follower. DotNext's own period is fixed, so
/// a short one would also wake a server that has no followers.</summary>
internal sealed class HeartbeatTimer : IDisposable
{
    // Followers learn of commits by heartbeats, so a longer election timeout must not make these rarer.
    internal static readonly TimeSpan Period = TimeSpan.FromMilliseconds(150);

    private readonly ITimer _timer;
    private volatile bool _isPlanned;

    public HeartbeatTimer(TimeProvider time, Action send) => _timer = time.CreateTimer(_ =>
    {
        _isPlanned = false;
        send();
    }, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    /// <summary>Never delays a planned heartbeat, because other followers wait for it, too.</summary>
    public void NoteRequest()
    {
        if (!Interlocked.Exchange(ref _isPlanned, true))
            _timer.Change(Period, Timeout.InfiniteTimeSpan);
    }

    public void Dispose() => _timer.Dispose();
}

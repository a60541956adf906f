using Orchestrator.Http.Messages;
using Orchestrator.Model;

namespace Orchestrator.Http.Proxy;

/// <summary>
/// One request for a service with <c>x-orc-sleep</c>. It keeps the service awake until it is disposed, and waits while
/// the service has no replica. The request of a monitor does neither.
/// </summary>
internal sealed class SleeperVisit : IDisposable
{
    private const int RetrySeconds = 5;

    // A client's connection has no pending read while its request waits, so only a check finds that it has ended.
    private static readonly TimeSpan s_check = TimeSpan.FromMilliseconds(200);
    private static readonly OwnAnswer s_asleep = OwnAnswer.Text(
        200, "the service sleeps, and the next request wakes it\n", HeaderEdit.Set("Cache-Control", "no-store"));

    private readonly Sleeper _sleeper;
    private readonly bool _isMonitor;
    private readonly Func<Destination<HttpBackend>?> _find;
    private readonly Func<bool> _hasClientLeft;
    private readonly long _until;
    private bool _isWaiting;

    public SleeperVisit(Sleeper sleeper, bool isMonitor, Func<Destination<HttpBackend>?> find, Func<bool> hasClientLeft)
    {
        (_sleeper, _isMonitor, _find, _hasClientLeft) = (sleeper, isMonitor, find, hasClientLeft);
        _until = Environment.TickCount64 + sleeper.TimeoutMs;
        sleeper.Enter(isMonitor);
    }

    /// <summary>The answer for a request that has reached no replica; null if the usual one fits.</summary>
    public OwnAnswer? Answer { get; private set; }

    public bool IsAbandoned { get; private set; }

    /// <summary>Waits for a replica and connects to it, as <see cref="BackendSelection.ConnectAsync"/> does.</summary>
    public async ValueTask<BackendConnection?> ConnectAsync(BackendSelection selection, bool mayRepeat, bool isFresh)
    {
        try
        {
            while (await AwaitReplicaAsync())
            {
                if (await selection.ConnectAsync(_find, mayRepeat, isFresh) is { } connection)
                    return connection;
                // Nothing was sent, so the request can wait again. The program may not listen yet, or has just ended.
                if (selection.HasTlsFailed || !MayWait())
                    return null;
            }
            return null;
        }
        finally
        {
            EndWait();
        }
    }

    /// <returns>False if the request must not wait any longer.</returns>
    public async ValueTask<bool> AwaitReplicaAsync()
    {
        while (true)
        {
            var (changed, destination) = (_sleeper.Changed, _find());
            if (destination is { Backends.Count: > 0 })
                return !(IsAbandoned = _isWaiting && _hasClientLeft());
            if (destination is null || !MayWait())
                return false;
            await changed.WaitAsync(s_check).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        EndWait();
        _sleeper.Leave(_isMonitor);
    }

    /// <summary>Takes a place among the waiting requests, unless a limit is reached.</summary>
    public bool MayWait()
    {
        if (_isMonitor)
        {
            Answer = _sleeper.Phase is SleepPhase.Drowsy or SleepPhase.Asleep or SleepPhase.Waking ? s_asleep : null;
            return false;
        }
        IsAbandoned = _hasClientLeft();
        Answer = FindObstacle() is { } obstacle ? OwnAnswer.Because(503, obstacle, RetrySeconds) : null;
        return Answer is null && !IsAbandoned;
    }

    private string? FindObstacle()
    {
        var destination = _find();
        if (destination?.StopReason is { } stopped)
            return stopped;
        if (_sleeper.Phase == SleepPhase.Failed)
            return "the service could not be woken";
        if (destination is { Backends.Count: > 0 } && (Environment.TickCount64 >= _until || HaveStarted(destination)))
            return "the service is awake, but accepts no connection on the port of this route";
        if (Environment.TickCount64 >= _until)
            return "the service did not wake in time";
        _isWaiting = _isWaiting || _sleeper.TryBeginWait();
        return _isWaiting ? null : "too many requests wait for the service to wake";
    }

    private bool HaveStarted(Destination<HttpBackend> destination) =>
        destination.Backends.All(backend => Environment.TickCount64 - backend.SinceMs >= _sleeper.TimeoutMs);

    private void EndWait()
    {
        if (_isWaiting)
            _sleeper.EndWait();
        _isWaiting = false;
    }
}

namespace Orchestrator.Http.Proxy;

/// <summary>The time in which a service has no replica, because the cluster replaces one. Requests wait for its end.
/// </summary>
/// <param name="places">The limit for all waiting requests, which this shares with sleeping services.</param>
internal sealed class Gap(Sleepers places, long waitMs)
{
    private const int MaxWaiting = 1000, RetrySeconds = 5;

    // A client's connection has no pending read while its request waits, so only a check finds that it has ended.
    private static readonly TimeSpan CheckPeriod = TimeSpan.FromMilliseconds(200);

    private readonly long _untilMs = Environment.TickCount64 + waitMs;
    private readonly TaskCompletionSource _ended =
        new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _waiting;

    public int Waiting => Volatile.Read(ref _waiting);

    public void End() => _ended.TrySetResult();

    /// <returns>The answer for a request that must not wait longer. Null if the gap is over, or the client is gone.
    /// </returns>
    public async ValueTask<OwnAnswer?> WaitAsync(Func<bool> hasClientLeft)
    {
        var hasPlace = Interlocked.Increment(ref _waiting) <= MaxWaiting && places.TryTakePlace();
        try
        {
            while (!_ended.Task.IsCompleted && !hasClientLeft())
            {
                if (FindObstacle(hasPlace) is { } obstacle)
                    return OwnAnswer.Because(503, obstacle, RetrySeconds);
                await _ended.Task.WaitAsync(CheckPeriod).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            return null;
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
            if (hasPlace)
                places.FreePlace();
        }
    }

    private string? FindObstacle(bool hasPlace) =>
        Environment.TickCount64 >= _untilMs ? "the new replica of the service is not ready in time"
        : hasPlace ? null : "too many requests wait for the new replica of the service";
}

namespace Orchestrator.Linux;

/// <summary>Lets regular checks wake together, at the multiples of their periods. Waking a thread costs more than most
/// checks do. A wait can be shorter than its period, so it cannot serve as a back-off.</summary>
public static class Tick
{
    // Timers use a coarse clock, so a wait can end just before its tick.
    private static readonly TimeSpan MinWait = TimeSpan.FromMilliseconds(15);

    public static TimeSpan Until(TimeSpan period, TimeProvider? time = null)
    {
        var now = (time ?? TimeProvider.System).GetElapsedTime(0);
        var wait = period - TimeSpan.FromTicks(now.Ticks % period.Ticks);
        return wait < MinWait ? wait + period : wait;
    }

    public static Task NextAsync(TimeSpan period, CancellationToken stop) =>
        NextAsync(period, TimeProvider.System, stop);

    public static Task NextAsync(TimeSpan period, TimeProvider time, CancellationToken stop) =>
        Task.Delay(Until(period, time), time, stop);

    /// <summary>Calls the check at each tick, until the result is disposed.</summary>
    public static Timer Every(TimeSpan period, Action check) => new Timer(_ => check(), null, Until(period), period);
}

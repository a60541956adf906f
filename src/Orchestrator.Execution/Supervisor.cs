using Orchestrator.Units;

namespace Orchestrator.Execution;

/// <summary>Runs the loops of a server or an agent, so that each one fails alone and begins again after a pause.
/// </summary>
/// <param name="report">Logs and counts a failure.</param>
public sealed class Supervisor(TimeProvider time, Action<BackgroundLoop, Exception> report)
{
    private readonly FailureStreaks _streaks = new FailureStreaks(time);

    /// <summary>The default of <see cref="Start"/>, which a test can replace in another process.</summary>
    public static Func<BackgroundLoop, CancellationToken, Task> UsualStart { get; set; } =
        (loop, stop) => loop.Run(stop);

    public Backoff Backoff { get; init; } = new Backoff(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    /// <summary>Tells whether an error usually comes just before the loop is stopped. Such an error counts only if the
    /// loop is still wanted after a pause.</summary>
    public Func<Exception, bool> AnnouncesStop { get; init; } = error => error is OperationCanceledException;

    /// <summary>Runs one attempt of a loop. Tests replace this to plant faults.</summary>
    public Func<BackgroundLoop, CancellationToken, Task> Start { get; init; } = UsualStart;

    /// <summary>A sentence for each loop that keeps failing.</summary>
    public IReadOnlyList<string> Troubles => _streaks.Describe();

    /// <summary>Runs a group of loops until a vital one ends. Then it stops the others, waits for them, and ends or
    /// fails like that loop.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public async Task RunAsync(IEnumerable<BackgroundLoop> loops, CancellationToken stop)
    {
        using var group = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var (vital, others) = (new List<Task>(), new List<Task>());
        foreach (var loop in loops)
            if (loop.IsVital)
                vital.Add(AttemptAsync(loop, group.Token));
            else
                others.Add(KeepRunningAsync(loop, group.Token));
        var first = await Task.WhenAny([.. vital, Task.Delay(Timeout.InfiniteTimeSpan, time, group.Token)]);
        await group.CancelAsync();
        await Task.WhenAll([.. vital, .. others]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    /// <summary>Repeats a loop until it is done or stopped. The task never fails.</summary>
    public async Task KeepRunningAsync(BackgroundLoop loop, CancellationToken stop)
    {
        for (var isDone = false; !isDone && !stop.IsCancellationRequested;)
            isDone = await TryAsync(loop, stop);
    }

    /// <summary>Runs a loop once, for a caller that decides by itself whether to repeat it. The task never fails.
    /// </summary>
    /// <returns>False after a failure and its pause.</returns>
    public async Task<bool> TryAsync(BackgroundLoop loop, CancellationToken stop)
    {
        try
        {
            await AttemptAsync(loop, stop);
            return true;
        }
#pragma warning disable CA1031 // No error of one loop may end the others.
        catch (Exception error)
#pragma warning restore CA1031
        {
            await BackOffAsync(loop, error, stop);
            return false;
        }
    }

    // The tasks that an attempt has started end with it, so the next attempt does not run beside them.
    private async Task AttemptAsync(BackgroundLoop loop, CancellationToken stop)
    {
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            await Start(loop, attempt.Token);
        }
        finally
        {
            await attempt.CancelAsync();
        }
    }

    private async Task BackOffAsync(BackgroundLoop loop, Exception error, CancellationToken stop)
    {
        if (AnnouncesStop(error))
            await PauseAsync(Backoff.First, stop);
        if (stop.IsCancellationRequested)
            return;
        var failures = _streaks.Add(loop, error);
        report(loop, error);
        await PauseAsync(Backoff.After(failures), stop);
    }

    private async Task PauseAsync(TimeSpan pause, CancellationToken stop) =>
        await Task.Delay(pause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}

namespace Orchestrator.Execution;

/// <summary>Counts the failures that each loop has had in a row. A loop never reports a success, so a time without a
/// failure ends its streak.</summary>
internal sealed class FailureStreaks(TimeProvider time)
{
    private const int MinReportedFailures = 3, MaxReportedLoops = 5;

    private static readonly TimeSpan RecoveryTime = TimeSpan.FromMinutes(5);

    private readonly Dictionary<string, Streak> _streaks = new Dictionary<string, Streak>(StringComparer.Ordinal);

    /// <returns>The number of failures in the streak, with this one.</returns>
    public int Add(BackgroundLoop loop, Exception error)
    {
        lock (_streaks)
        {
            ForgetRecovered();
            var count = (_streaks.GetValueOrDefault(loop.Title)?.Count ?? 0) + 1;
            _streaks[loop.Title] = new Streak(count, time.GetTimestamp(), error.GetType().Name);
            return count;
        }
    }

    // The message of an exception stays in the log, because it may quote data that not every reader may see.
    public IReadOnlyList<string> Describe()
    {
        lock (_streaks)
        {
            ForgetRecovered();
            return
            [
                .. _streaks.Where(each => each.Value.Count >= MinReportedFailures)
                    .OrderBy(each => each.Key, StringComparer.Ordinal).Take(MaxReportedLoops)
                    .Select(each => $"loop {each.Key} keeps failing with {each.Value.Error}"),
            ];
        }
    }

    private void ForgetRecovered()
    {
        foreach (var (title, streak) in _streaks)
            if (time.GetElapsedTime(streak.LastTimestamp) >= RecoveryTime)
                _streaks.Remove(title);
    }

    private sealed record Streak(int Count, long LastTimestamp, string Error);
}

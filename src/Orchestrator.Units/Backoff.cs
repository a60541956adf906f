namespace Orchestrator.Units;

/// <summary>The pause before the next attempt. It doubles with each failure in a row, up to a limit. It has no clock,
/// so that pure decisions can use it. The caller waits on its own <see cref="TimeProvider"/>.</summary>
public readonly record struct Backoff(TimeSpan First, TimeSpan Longest)
{
    private const long MaxMs = long.MaxValue / TimeSpan.TicksPerMillisecond / 2;

    public static Backoff OfMs(long first, long longest) => new Backoff(
        TimeSpan.FromMilliseconds(Math.Min(first, MaxMs)), TimeSpan.FromMilliseconds(Math.Min(longest, MaxMs)));

    public TimeSpan After(int failures) => failures <= 0 || First == TimeSpan.Zero ? TimeSpan.Zero
        : TimeSpan.FromTicks((long)Math.Min(First.Ticks * Math.Pow(2, failures - 1), Longest.Ticks));

    public long MsAfter(int failures) => (long)After(failures).TotalMilliseconds;

    /// <summary>Returns the pause that follows another one, for a caller that keeps the pause instead of a count.
    /// </summary>
    /// <param name="last">Zero before the first pause.</param>
    public TimeSpan Next(TimeSpan last) => last <= TimeSpan.Zero ? After(1) : (this with { First = last }).After(2);
}

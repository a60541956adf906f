namespace Orchestrator.Outside;

/// <summary>Decides how long a request waits after the answer 429.</summary>
/// <param name="Patience">The longest time of all pauses together.</param>
public sealed record RateLimitRule(TimeSpan Patience)
{
    private const int RepeatsMost = 30, GrowthMost = 20;

    /// <summary>The first pause if the server names none. The next ones are longer.</summary>
    public TimeSpan FirstPause { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns the time that the server asks to wait, or null if it names none.</summary>
    public static TimeSpan? AskedBy(HttpResponseMessage answer) => answer.Headers.RetryAfter switch
    {
        { Delta: { } time } => time,
        { Date: { } date } => TimeSpan.FromSeconds(Math.Max(0, (date - DateTimeOffset.UtcNow).TotalSeconds)),
        _ => null,
    };

    /// <summary>True if the request is sent again after this number of repeats.</summary>
    public bool Repeats(int repeats, TimeSpan? asked) => repeats < RepeatsMost
        && Enumerable.Range(0, repeats + 1).Sum(each => PauseOf(each, asked).TotalSeconds) <= Patience.TotalSeconds;

    /// <summary>Returns the pause after this number of repeats. Without a time from the server, it varies by chance,
    /// so that refused requests do not return together.</summary>
    public TimeSpan Pause(int repeats, TimeSpan? asked) =>
        PauseOf(repeats, asked) * (asked > TimeSpan.Zero ? 1 : 0.75 + (Random.Shared.NextDouble() / 2));

    private TimeSpan PauseOf(int repeats, TimeSpan? asked) =>
        asked is { Ticks: > 0 } time ? time : FirstPause * Math.Min(1 << repeats, GrowthMost);
}

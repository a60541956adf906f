using Orchestrator.Units;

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
        { Date: { } date } => Until(date.ToUnixTimeSeconds()),
        _ => NumberIn(answer, "x-ratelimit-remaining") == 0 && NumberIn(answer, "x-ratelimit-reset") is { } end
            ? Until(end) : null,
    };

    /// <summary>True if the request is sent again after this number of repeats.</summary>
    public bool Repeats(int repeats, TimeSpan? asked) => repeats < RepeatsMost
        && Enumerable.Range(0, repeats + 1).Sum(each => PauseOf(each, asked).TotalSeconds) <= Patience.TotalSeconds;

    /// <summary>Returns the pause after this number of repeats. Without a time from the server, it varies by chance,
    /// so that refused requests do not return together.</summary>
    public TimeSpan Pause(int repeats, TimeSpan? asked) =>
        PauseOf(repeats, asked) * (asked > TimeSpan.Zero ? 1 : 0.75 + (Random.Shared.NextDouble() / 2));

    private static TimeSpan Until(long seconds) =>
        TimeSpan.FromSeconds(Math.Max(0, seconds - DateTimeOffset.UtcNow.ToUnixTimeSeconds()));

    private static uint? NumberIn(HttpResponseMessage answer, string header) =>
        answer.Headers.TryGetValues(header, out var values) && uint.TryParse(values.First(), out var number)
            ? number : null;

    private TimeSpan PauseOf(int repeats, TimeSpan? asked) =>
        asked is { Ticks: > 0 } time ? time : new Backoff(FirstPause, FirstPause * GrowthMost).After(repeats + 1);
}

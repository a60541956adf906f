namespace Orchestrator.Control.Store.Peers;

/// <summary>Tracks whether another server answers, by the result of the last request.</summary>
internal sealed class Reachability
{
    private const long Answering = 0, LateMs = 1500, QuietMs = 600;
    private long _lostAtMs = Answering, _answeredTick = Environment.TickCount64;

    public bool IsLate => SinceAnswerMs > LateMs;

    /// <summary>True if the server has answered its last request, but that was several heartbeats ago.</summary>
    public bool IsQuiet => LostAt is null && SinceAnswerMs > QuietMs;

    private long SinceAnswerMs => Environment.TickCount64 - Interlocked.Read(ref _answeredTick);

    /// <summary>
    /// The time of the first failed request since the last answer, or null if no request has failed since.
    /// </summary>
    public DateTimeOffset? LostAt => Interlocked.Read(ref _lostAtMs) is var at && at != Answering ? DateTimeOffset.FromUnixTimeMilliseconds(at) : null;

    public Answer Answered(Answer answer)
    {
        Interlocked.Exchange(ref _lostAtMs, Answering);
        Interlocked.Exchange(ref _answeredTick, Environment.TickCount64);
        return answer;
    }

    public void Failed() => Interlocked.CompareExchange(ref _lostAtMs, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), Answering);
}

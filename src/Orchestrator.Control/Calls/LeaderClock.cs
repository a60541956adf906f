using Orchestrator.Model;

namespace Orchestrator.Control.Calls;

/// <summary>
/// The clock for changes and decisions of this server. If the machine's clock is set by hours while this server leads,
/// this clock waits until the times in the state have been shifted. Otherwise back-offs and deadlines would end at
/// once, or last for hours.
/// </summary>
/// <param name="machine">The clock of the machine.</param>
/// <param name="shiftMs">A function that returns how far the times in the state have been shifted so far. This clock is
/// shifted by the same time, so that deadlines in the state stay right.</param>
internal sealed class LeaderClock(TimeProvider machine, Func<long> shiftMs) : TimeProvider
{
    /// <summary>
    /// If the machine's clock is set by at least this much, this clock does not follow at once. Smaller steps are
    /// harmless, and time servers make them often.
    /// </summary>
    public static readonly TimeSpan Step = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private (DateTimeOffset Time, long Timestamp, long ShiftMs)? _last;
    private (long ClusterMs, long Timestamp)? _began;

    public override long TimestampFrequency => machine.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => machine.LocalTimeZone;

    /// <summary>
    /// The difference between the machine's clock and this one, if somebody has set the machine's clock. Zero if the
    /// difference is small.
    /// </summary>
    public TimeSpan Jump
    {
        get
        {
            var now = GetUtcNow();
            var jump = machine.GetUtcNow() - now;
            return jump.Duration() > Step ? jump : TimeSpan.Zero;
        }
    }

    /// <summary>
    /// A time in milliseconds that continues from leader to leader, and does not jump when a machine's clock is set.
    /// Only the difference between two values has a meaning. The value is 0 if this server is not the leader.
    /// </summary>
    public long ClusterMs
    {
        get
        {
            lock (_lock)
                return _began is { } began
                    ? began.ClusterMs + (long)machine.GetElapsedTime(began.Timestamp).TotalMilliseconds
                    : 0;
        }
    }

    public override long GetTimestamp() => machine.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        machine.CreateTimer(callback, state, dueTime, period);

    public override DateTimeOffset GetUtcNow() => Read().Time;

    /// <summary>Writes the present time into a change that will be proposed.</summary>
    public void Stamp(Change change)
    {
        var (time, shift) = Read();
        change.NowMs = time.ToUnixTimeMilliseconds();
        if (shift is { } known)
            change.ClockShiftMs = known;
    }

    /// <summary>
    /// Must be called when this server becomes the leader. After this call, this clock does not follow at once if
    /// somebody sets the machine's clock. It waits until the times in the state have been shifted by the same amount.
    /// </summary>
    /// <param name="time">The time that earlier leaders used, or null to begin with this machine's time.</param>
    public void Hold(DateTimeOffset? time = null)
    {
        lock (_lock)
        {
            var last = (Time: time ?? machine.GetUtcNow(), Timestamp: machine.GetTimestamp(), ShiftMs: shiftMs());
            _last = last;
            _began = (last.Time.ToUnixTimeMilliseconds() - last.ShiftMs, last.Timestamp);
        }
    }

    /// <summary>Must be called when this server stops leading. This clock follows the machine's clock again.</summary>
    public void Release()
    {
        lock (_lock)
            (_last, _began) = (null, null);
    }

    private (DateTimeOffset Time, long? ShiftMs) Read()
    {
        lock (_lock)
        {
            var now = machine.GetUtcNow();
            if (_last is not { } last)
                return (now, null);
            var (timestamp, shift) = (machine.GetTimestamp(), shiftMs());
            var expected = last.Time + machine.GetElapsedTime(last.Timestamp, timestamp)
                + TimeSpan.FromMilliseconds(shift - last.ShiftMs);
            now = (now - expected).Duration() > Step ? expected : now;
            _last = (now, timestamp, shift);
            return (now, shift);
        }
    }
}

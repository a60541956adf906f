using System.Threading.Channels;

namespace Orchestrator.Testing;

/// <summary>A clock that only moves when the test moves it.</summary>
public sealed class ManualTime : TimeProvider
{
    private readonly Channel<Timer> _timers = Channel.CreateUnbounded<Timer>();
    private readonly List<Timer> _running = [];
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch;

    /// <summary>The number of started timers that <see cref="NextTimerAsync"/> has not returned.</summary>
    public int Timers => _timers.Reader.Count;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <summary>The difference between the time of day and the true time.</summary>
    public TimeSpan Wrong { get; set; }

    public override long GetTimestamp() => _now.Ticks;

    public override DateTimeOffset GetUtcNow() => _now + Wrong;

    public void Advance(TimeSpan by)
    {
        _now += by;
        foreach (var timer in Due())
            timer.Fire();
    }

    /// <summary>Waits for the next started timer, and returns its time.</summary>
    public async Task<TimeSpan> NextTimerAsync(CancellationToken cancellation) => (await _timers.Reader.ReadAsync(cancellation)).DueTime;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, dueTime, () => callback(state));
        timer.Change(dueTime, period);
        _timers.Writer.TryWrite(timer);
        return timer;
    }

    private List<Timer> Due()
    {
        lock (_running)
        {
            var due = _running.FindAll(t => t.At <= _now);
            _running.RemoveAll(due.Contains);
            return due;
        }
    }

    private sealed class Timer(ManualTime clock, TimeSpan dueTime, Action fire) : ITimer
    {
        private volatile bool _stopped;

        public TimeSpan DueTime => dueTime;

        public DateTimeOffset At { get; private set; } = clock._now + dueTime;

        public void Fire()
        {
            if (!_stopped)
                fire();
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (clock._running)
            {
                At = clock._now + dueTime;
                clock._running.Remove(this);
                if (dueTime != Timeout.InfiniteTimeSpan)
                    clock._running.Add(this);
            }
            return true;
        }

        public void Dispose() => _stopped = true;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}

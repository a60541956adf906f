using System.Collections.Concurrent;
using System.Diagnostics;

namespace Orchestrator.Link;

/// <summary>Carries frames from one device to another, in their order.</summary>
internal sealed class Direction(Tap from, Tap to, int seed)
{
    // A home router queues this much before it drops a frame, which delays everything beside an upload.
    private const double QueueMs = 500;

    private readonly Random _random = new(seed);
    private double _busyUntilMs;

    public static double NowMs => Stopwatch.GetElapsedTime(0).TotalMilliseconds;

    public Faults Faults { get; set; } = new();

    public void Start()
    {
        var underWay = new BlockingCollection<(byte[] Frame, double DueMs)>();
        new Thread(() => Accept(underWay)) { IsBackground = true }.Start();
        new Thread(() => Deliver(underWay)) { IsBackground = true }.Start();
    }

    private void Accept(BlockingCollection<(byte[] Frame, double DueMs)> underWay)
    {
        while (from.Read() is { } frame)
            if (Schedule(frame.Length, Faults, NowMs) is { } dueMs)
                underWay.Add((frame, dueMs));
    }

    /// <returns>The time of arrival, or null if the frame is lost.</returns>
    private double? Schedule(int bytes, Faults faults, double nowMs)
    {
        if (nowMs < faults.DeadUntilMs || _busyUntilMs > nowMs + QueueMs || _random.NextDouble() < faults.LostShare)
            return null;
        _busyUntilMs = Math.Max(_busyUntilMs, nowMs) + faults.MsToSend(bytes);
        return _busyUntilMs + faults.DelayMs;
    }

    private void Deliver(BlockingCollection<(byte[] Frame, double DueMs)> underWay)
    {
        foreach (var (frame, dueMs) in underWay.GetConsumingEnumerable())
        {
            if (dueMs - NowMs is >= 1 and var earlyMs)
                Thread.Sleep((int)earlyMs);
            to.Write(frame);
        }
    }
}

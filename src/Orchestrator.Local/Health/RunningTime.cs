using Orchestrator.Engine.Containers;
using Orchestrator.Linux;

namespace Orchestrator.Local.Health;

/// <summary>Measures how long a container has been running. It uses the <see cref="BootClock"/>, because the time of
/// day may be changed.</summary>
internal static class RunningTime
{
    // Linux reports times to programs in ticks of 10 ms, whatever the kernel's own frequency is.
    private const long TickMs = 10;

    /// <summary>Returns the time since the machine's boot at which the container started. Returns the current time if
    /// the container has no process yet.</summary>
    public static long StartedMs(IContainer container, TimeProvider time) =>
        container.Record.Process is { } process ? (long)process.StartTime * TickMs : time.NowMs();

    /// <summary>Returns the time that has passed since <paramref name="sinceMs"/>, a time of the boot clock.</summary>
    public static TimeSpan Since(this TimeProvider time, long sinceMs) =>
        TimeSpan.FromMilliseconds(Math.Max(0, time.NowMs() - sinceMs));
}

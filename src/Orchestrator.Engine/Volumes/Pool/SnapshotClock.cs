using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes.Pool;

/// <summary>Dates snapshots by the clock of the cluster, because that of this machine may be wrong by hours.</summary>
/// <param name="path">The file with the difference of the two clocks, for a restart during which no server answers.
/// </param>
/// <param name="machine">The clocks of this machine.</param>
public sealed class SnapshotClock(string path, TimeProvider machine)
{
    private const long ToleranceMs = 1000, OffsetMsMax = 100 * 365 * 86_400_000L;

    private readonly ConcurrentDictionary<string, long> _namedMs = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private long _savedMs = Load(path);
    private long? _sinceStartMs;

    public long NowMs
    {
        get
        {
            lock (_lock)
                return _sinceStartMs is { } offsetMs ? machine.NowMs() + offsetMs : WallMs + _savedMs;
        }
    }

    private long WallMs => machine.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Tells the cluster's time. From now on, a step of this machine's clock has no effect.</summary>
    public void Set(long clusterMs)
    {
        lock (_lock)
            _sinceStartMs = clusterMs - machine.NowMs();
    }

    public void Save()
    {
        var offsetMs = NowMs - WallMs;
        if (Math.Abs(offsetMs - Interlocked.Read(ref _savedMs)) <= ToleranceMs)
            return;
        AtomicFile.Write(path, Encoding.UTF8.GetBytes(offsetMs.ToString(CultureInfo.InvariantCulture)));
        Interlocked.Exchange(ref _savedMs, offsetMs);
    }

    /// <summary>Returns the time for the next snapshot of a volume, which is later than its newest one. After a step
    /// back, the times advance at half speed until the clock has caught up, so that thinning goes on.</summary>
    public long Next(string volume, long newestMs)
    {
        var (nowMs, elapsedMs) = (NowMs, machine.NowMs());
        var pauseMs = elapsedMs - _namedMs.GetValueOrDefault(volume, elapsedMs);
        _namedMs[volume] = elapsedMs;
        return nowMs > newestMs ? nowMs : newestMs + Math.Max(1, pauseMs / 2);
    }

    private static long Load(string path)
    {
        try
        {
            return long.TryParse(File.ReadAllText(path), CultureInfo.InvariantCulture, out var offsetMs)
                && offsetMs is > -OffsetMsMax and < OffsetMsMax ? offsetMs : 0;
        }
        catch (IOException)
        {
            return 0;
        }
    }
}

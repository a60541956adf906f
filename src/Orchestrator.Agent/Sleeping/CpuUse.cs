using Orchestrator.Model;

namespace Orchestrator.Agent.Sleeping;

/// <summary>Finds the replicas that have worked since the last look, and whose mean is above their limit, too.
/// </summary>
internal sealed class CpuUse
{
    // In a shorter time, the timer of an idle program could look like work.
    private const long ShortestMs = 200;
    private const long MaxWindowMs = 60_000;

    private Dictionary<string, List<(long CpuNs, long AtMs)>> _samples = [];

    /// <param name="now">The CPU time of each replica, and the settings of its service.</param>
    /// <param name="nowMs">The time.</param>
    public IReadOnlyList<string> FindBusy(IEnumerable<(string Id, long CpuNs, SleepSpec Sleep)> now, long nowMs)
    {
        var (before, busy) = (_samples, new List<string>());
        _samples = [];
        foreach (var (id, cpuNs, sleep) in now)
        {
            var samples = _samples[id] = before.GetValueOrDefault(id) ?? [(cpuNs, nowMs)];
            if (nowMs - samples[^1].AtMs < ShortestMs)
                continue;
            // The mean must rise before the idle time is over.
            var windowMs = Math.Min(sleep.AfterMs * 3 / 4, MaxWindowMs);
            while (samples.Count > 1 && nowMs - samples[1].AtMs >= windowMs)
                samples.RemoveAt(0);
            if (IsAbove(sleep, cpuNs - samples[^1].CpuNs, nowMs - samples[^1].AtMs)
                && IsAbove(sleep, cpuNs - samples[0].CpuNs, Math.Max(windowMs, nowMs - samples[0].AtMs)))
                busy.Add(id);
            samples.Add((cpuNs, nowMs));
        }

        return busy;
    }

    private static bool IsAbove(SleepSpec sleep, long cpuNs, long ms) => cpuNs > ms * 10_000 * sleep.CpuPercent;
}

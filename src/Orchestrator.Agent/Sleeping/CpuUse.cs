namespace Orchestrator.Agent.Sleeping;

/// <summary>Finds the replicas that have been busy since the last look.</summary>
internal sealed class CpuUse
{
    // In a shorter time, the timer of an idle program could look like work.
    private const long ShortestMs = 200;

    private Dictionary<string, (long CpuNs, long AtMs)> _before = [];

    /// <param name="now">The CPU time of each replica, and the percentage of a core above which it is busy.</param>
    /// <param name="nowMs">The time.</param>
    public IReadOnlyList<string> FindBusy(IEnumerable<(string Id, long CpuNs, int Percent)> now, long nowMs)
    {
        var (before, busy) = (_before, new List<string>());
        _before = [];
        foreach (var (id, cpuNs, percent) in now)
        {
            var isKnown = before.TryGetValue(id, out var last);
            var isEarly = isKnown && nowMs - last.AtMs < ShortestMs;
            _before[id] = isEarly ? last : (cpuNs, nowMs);
            if (isKnown && !isEarly && cpuNs - last.CpuNs > (nowMs - last.AtMs) * 10_000 * percent)
                busy.Add(id);
        }
        return busy;
    }
}

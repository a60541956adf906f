namespace Orchestrator.Local.UseCases;

/// <summary>Computes the share of cores that containers used since the last measurement.</summary>
internal sealed class CpuMeter(TimeProvider clock)
{
    private readonly Dictionary<string, (long CpuNs, long Timestamp)> _last = new(StringComparer.Ordinal);

    /// <param name="id">The container.</param>
    /// <param name="cpuNs">The CPU time on all cores since the container's start.</param>
    /// <returns>The CPU usage, where 100 is one core. The first measurement returns 0.</returns>
    public double Percent(string id, long cpuNs)
    {
        var now = clock.GetTimestamp();
        var passed = _last.TryGetValue(id, out var last) ? clock.GetElapsedTime(last.Timestamp, now) : TimeSpan.Zero;
        _last[id] = (cpuNs, now);
        return passed > TimeSpan.Zero ? 100.0 * (cpuNs - last.CpuNs) / passed.TotalNanoseconds : 0;
    }
}

using Prometheus;

namespace Orchestrator.Control.Metrics;


internal static class Gauges
{
    /// <summary>Sets a gauge that has a single label, and removes the values that are not named.</summary>
    public static void SetAll(Gauge gauge, IReadOnlyDictionary<string, double> values)
    {
        foreach (var gone in gauge.GetAllLabelValues().Where(labels => !values.ContainsKey(labels[0])).ToList())
            gauge.RemoveLabelled(gone);
        foreach (var (label, value) in values)
            gauge.WithLabels(label).Set(value);
    }
}

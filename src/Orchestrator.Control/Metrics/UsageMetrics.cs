using Orchestrator.Model;
using Orchestrator.Model.History;
using Prometheus;

namespace Orchestrator.Control.Metrics;

/// <summary>Gives Prometheus the newest step of the history. Only the leader has values.</summary>
internal sealed class UsageMetrics
{
    private readonly Gauge[] _gauges;
    private readonly Counter[] _counters;
    private IReadOnlyList<Usage> _newest = [];

    public UsageMetrics(ControlMetrics metrics)
    {
        var factory = metrics.Factory;
        _gauges =
        [
            factory.CreateGauge("orchestrator_usage_cpu_cores", "CPU use.", "kind", "name"),
            factory.CreateGauge("orchestrator_usage_memory_bytes", "Memory without unused caches.", "kind", "name"),
            factory.CreateGauge("orchestrator_usage_received_bytes_per_second", "Network traffic.", "kind", "name"),
            factory.CreateGauge("orchestrator_usage_sent_bytes_per_second", "Network traffic.", "kind", "name"),
            factory.CreateGauge("orchestrator_usage_read_bytes_per_second", "Disk traffic.", "kind", "name"),
            factory.CreateGauge("orchestrator_usage_written_bytes_per_second", "Disk traffic.", "kind", "name"),
            factory.CreateGauge("orchestrator_usage_disk_ratio", "Used share of a node's disk.", "kind", "name"),
            factory.CreateGauge("orchestrator_usage_requests_per_second", "Requests of routes.", "kind", "name"),
            factory.CreateGauge(
                "orchestrator_usage_errors_per_second", "Answers with a status of 5xx.", "kind", "name"),
            factory.CreateGauge("orchestrator_usage_latency_median_seconds", "Median latency.", "kind", "name"),
            factory.CreateGauge(
                "orchestrator_usage_latency_p99_seconds", "99th percentile of latency.", "kind", "name"),
        ];
        _counters =
        [
            factory.CreateCounter("orchestrator_usage_restarts_total", "Replicas that have failed.", "kind", "name"),
            factory.CreateCounter("orchestrator_usage_oom_kills_total", "Kills for lack of memory.", "kind", "name"),
        ];
        metrics.Registry.AddBeforeCollectCallback(Collect);
    }

    public void Publish(IReadOnlyList<Usage> newest)
    {
        _newest = newest;
        foreach (var (i, counter) in _counters.Index())
        {
            // A replica in a crash loop is missing from some steps, and must keep its count meanwhile.
            if (newest.Count == 0 || counter.GetAllLabelValues().Count() > 2 * UsageSums.SubjectsMost)
                RemoveOthers(counter, newest);
            foreach (var usage in newest)
                counter.WithLabels(usage.Subject.Split(':', 2)).Inc(usage.Values[_gauges.Length + i]);
        }
    }

    // The gauges take memory only if somebody reads them.
    private void Collect()
    {
        var newest = _newest;
        foreach (var (i, gauge) in _gauges.Index())
        {
            RemoveOthers(gauge, newest);
            foreach (var usage in newest)
                gauge.WithLabels(usage.Subject.Split(':', 2)).Set(usage.Values[i]);
        }
    }

    private static void RemoveOthers<T>(Collector<T> metric, IEnumerable<Usage> kept)
        where T : ChildBase => metric.GetAllLabelValues()
            .ExceptBy(kept.Select(usage => usage.Subject), labels => string.Join(':', labels)).ToList()
            .ForEach(labels => metric.RemoveLabelled(labels));
}

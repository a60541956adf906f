using Orchestrator.Model.Doctor;
using Prometheus;

namespace Orchestrator.Control.Metrics;

/// <summary>Metrics of the certificates of HTTP routes. Only the leader has values.</summary>
internal static class CertificateMetrics
{
    public static void AddTo(ControlMetrics metrics, Func<IEnumerable<RouteCertificate>> list)
    {
        var expiry = metrics.Factory.CreateGauge(
            "orchestrator_certificate_expiry_timestamp_seconds", "Expiry of a host's certificate; on the leader.",
            "host");
        var failed = metrics.Factory.CreateGauge(
            "orchestrator_certificate_order_failed", "1 if the last order for a host has failed; on the leader.",
            "host");
        metrics.Registry.AddBeforeCollectCallback(() =>
        {
            var all = list().OrderBy(c => c.Life?.End).ToList();
            Set(expiry, all.Where(c => c.Life is not null), c => c.Life!.Value.End.ToUnixTimeSeconds());
            Set(failed, all.Where(c => c.Secret.Length == 0), c => c.Failure is null ? 0 : 1);
        });
    }

    private static void Set(Gauge gauge, IEnumerable<RouteCertificate> all, Func<RouteCertificate, double> read) =>
        Gauges.SetAll(gauge, all.DistinctBy(c => c.Host).ToDictionary(c => c.Host, read));
}

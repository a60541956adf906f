namespace Orchestrator.Model.History;

/// <summary>The HTTP requests of each version during the last minutes of rollouts. Each step makes a new object.
/// </summary>
public sealed class VersionRequests
{
    public const long KeptMs = 900_000;

    private const int Requests = 0, Errors = 1, Latencies = 2;
    private const double CountMost = 1e12;

    private readonly List<Step> _steps;

    private VersionRequests(List<Step> steps) => _steps = steps;

    public static VersionRequests None { get; } = new VersionRequests([]);

    /// <summary>Adds the requests between two measurements, and forgets old steps and ended rollouts.</summary>
    /// <param name="nodes">The counters of each node at the beginning and at the end of the step.</param>
    public VersionRequests Next(
        IReadOnlyDictionary<string, Service> services, IEnumerable<(NodeCounters Before, NodeCounters Now)> nodes,
        long fromMs)
    {
        Service? Rolling(string id) => services.GetValueOrDefault(id) is { } one && one.IsUnderWay() ? one : null;
        var added =
            from growth in nodes.SelectMany(node => GrowthOf(node.Before, node.Now))
            let service = Rolling(growth.Of.Service)
            where service is not null && Has(service, growth.Of.SpecRevision)
            group growth.Counts by (service.Id, Rollout: service.SpecRevision, growth.Of.SpecRevision) into all
            select new Step(fromMs, all.Key.Id, all.Key.Rollout, all.Key.SpecRevision, Sum(all));
        var kept = _steps.Where(step =>
            Math.Abs(fromMs - step.FromMs) < KeptMs && Rolling(step.Service)?.SpecRevision == step.Rollout);
        return new VersionRequests([.. kept, .. added]);
    }

    /// <summary>Returns the time from which requests of the service's rollout are counted, or 0 if none is.</summary>
    public long SinceMs(Service service) => StepsOf(service).FirstOrDefault()?.FromMs ?? 0;

    public VersionTraffic Of(Service service, ulong specRevision)
    {
        var sums = Sum(StepsOf(service).Where(step => step.SpecRevision == specRevision).Select(step => step.Counts));
        return new VersionTraffic
        {
            Requests = (long)sums[Requests], Errors = (long)Math.Min(sums[Errors], sums[Requests]),
            Latency = UsageSums.Quantile(sums[Latencies..], 0.5),
            LatencyHigh = UsageSums.Quantile(sums[Latencies..], 0.99),
        };
    }

    private IEnumerable<Step> StepsOf(Service service) =>
        _steps.Where(step => step.Service == service.Id && step.Rollout == service.SpecRevision);

    private static bool Has(Service service, ulong specRevision) =>
        specRevision == service.SpecRevision || service.History.Any(old => old.SpecRevision == specRevision);

    // A node that had no counters has lost sight of its HTTP process, whose totals may be much older than the step.
    private static IEnumerable<(RouteCounters Of, double[] Counts)> GrowthOf(NodeCounters before, NodeCounters now)
    {
        var earlier = before.Versions.ToLookup(old => (old.Service, old.SpecRevision));
        return
            from counters in now.Versions
            where earlier.Count > 0
            let old = earlier[(counters.Service, counters.SpecRevision)]
                .FirstOrDefault(known => known.Requests <= counters.Requests) ?? new RouteCounters()
            let growth = CountsOf(counters).Zip(CountsOf(old), (a, b) => a - b is > 0 and < CountMost ? a - b : 0)
            select (counters, growth.ToArray());
    }

    private static double[] CountsOf(RouteCounters counters) =>
    [
        counters.Requests, counters.Errors,
        .. Enumerable.Range(0, UsageSums.LatencyBuckets).Select(i => (double)counters.Latencies.ElementAtOrDefault(i)),
    ];

    private static double[] Sum(IEnumerable<double[]> all) => all.Aggregate(
        new double[Latencies + UsageSums.LatencyBuckets], (sums, counts) => [.. sums.Zip(counts, (a, b) => a + b)]);

    /// <param name="Rollout">The spec revision that was being rolled out.</param>
    private sealed record Step(long FromMs, string Service, ulong Rollout, ulong SpecRevision, double[] Counts);
}

using Orchestrator.Model.Routes;
using Orchestrator.Model.State;

namespace Orchestrator.Model.History;

/// <summary>Turns the counters of all nodes into the metrics of one step. It ignores what a node says about replicas
/// that are elsewhere, and about routes that do not exist.</summary>
public sealed class UsageSums(ClusterState state)
{
    public const int SubjectsMost = 5000, LatencyBuckets = 20;
    public const double FirstLatency = 125e-6;

    private readonly Dictionary<string, double[]> _sums = [];

    public void Add(Node node, NodeCounters before, NodeCounters now)
    {
        var seconds = (now.ClockMs - before.ClockMs) / 1000.0;
        if (seconds <= 0 || now.Machine is null)
            return;
        Add(Rates(before.Machine, now.Machine, seconds), 0, Subjects.Of(node));
        if (now.Disks is [{ TotalBytes: > 0 } disk, ..])
            Add([1 - (double)disk.FreeBytes / disk.TotalBytes], (int)Metric.DiskUsed, Subjects.Of(node));
        foreach (var (id, counters) in now.Replicas)
            if (state.ReplicasOn(node.Id).All.TryGetValue(id, out var replica))
                Add(Rates(before.Replicas.GetValueOrDefault(id), counters, seconds), 0, SubjectsOf(replica));
        var earlier = before.Routes.ToLookup(Subjects.Of);
        foreach (var route in now.Routes.Where(Exists))
            Add(node, earlier[Subjects.Of(route)].FirstOrDefault(old => old.Requests <= route.Requests), route,
                seconds);
    }

    public void AddFailure(Replica replica)
    {
        string[] node = state.Nodes.TryGetValue(replica.NodeId, out var known) ? [Subjects.Of(known)] : [];
        Add([1, replica.Observed.OomKilled ? 1 : 0], (int)Metric.Restarts, [.. SubjectsOf(replica), .. node]);
    }

    /// <summary>Above the limit, single replicas are left out first.</summary>
    public IEnumerable<Usage> ToUsage() =>
        _sums.OrderBy(sum => sum.Key.StartsWith("replica:", StringComparison.Ordinal))
        .ThenBy(sum => sum.Key, StringComparer.Ordinal).Take(SubjectsMost).Select(sum => ToUsage(sum.Key, sum.Value));

    private void Add(Node node, RouteCounters? before, RouteCounters now, double seconds)
    {
        before ??= new();
        string[] subjects = [Subjects.Of(now), Subjects.OfService(now.Service), Subjects.Of(node)];
        double[] rates = [(now.Requests - before.Requests) / seconds, (now.Errors - before.Errors) / seconds];
        Add(rates, (int)Metric.Requests, subjects);
        var counts = now.Latencies.Take(LatencyBuckets)
            .Select((n, i) => n - (double)before.Latencies.ElementAtOrDefault(i));
        Add([.. counts], Subjects.Metrics, subjects);
    }

    private void Add(double[] values, int from, params string[] subjects)
    {
        foreach (var subject in subjects)
        {
            var sums = _sums.GetValueOrDefault(subject)
                ?? (_sums[subject] = new double[Subjects.Metrics + LatencyBuckets]);
            for (var i = 0; i < values.Length; i++)
                sums[from + i] += values[i] is > 0 and < 1e18 ? values[i] : 0;
        }
    }

    private bool Exists(RouteCounters route) => state.Services.TryGetValue(route.Service, out var service)
        && service.Spec.Http.Any(known => HttpRoutes.Name(known) == route.Route);

    private static string[] SubjectsOf(Replica replica) =>
        [Subjects.Of(replica), Subjects.OfService(replica.ServiceId)];

    // A container without earlier counters may have run for long, so it gets no rates yet.
    private static double[] Rates(Counters? before, Counters now, double seconds) =>
    [
        .. now.Totals.Take((int)Metric.DiskUsed).Select((total, i) =>
            i == (int)Metric.Memory ? total : (total - (before ?? now).Totals.ElementAtOrDefault(i)) / seconds),
    ];

    private static Usage ToUsage(string subject, double[] sums)
    {
        var buckets = sums[Subjects.Metrics..];
        (sums[(int)Metric.Latency], sums[(int)Metric.LatencyHigh]) = (Quantile(buckets, 0.5), Quantile(buckets, 0.99));
        return new() { Subject = subject, Values = { sums[..Subjects.Metrics].Select(value => (float)value) } };
    }

    internal static double Quantile(double[] buckets, double share)
    {
        var rest = buckets.Sum() * share;
        for (var i = 0; rest > 0 && i < buckets.Length; rest -= buckets[i++])
            if (rest <= buckets[i])
                return FirstLatency * Math.Pow(2, i - 1 + rest / buckets[i]);
        return 0;
    }
}

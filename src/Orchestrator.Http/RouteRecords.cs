using System.Numerics;
using Orchestrator.Model;
using Orchestrator.Model.History;

namespace Orchestrator.Http;

/// <summary>Counts the requests of one route for the cluster's history.</summary>
internal sealed class RouteRecords
{
    private readonly long[] _latencies = new long[UsageSums.LatencyBuckets];
    private long _requests, _errors;

    public void Count(int status, TimeSpan took)
    {
        Interlocked.Increment(ref _requests);
        if (status >= 500)
            Interlocked.Increment(ref _errors);
        var bucket = 64 - BitOperations.LeadingZeroCount((ulong)(took.TotalSeconds / UsageSums.FirstLatency));
        // The time of an upgraded connection is no latency.
        if (status != 101)
            Interlocked.Increment(ref _latencies[Math.Min(bucket, _latencies.Length - 1)]);
    }

    public RouteCounters ToMessage(string service, string route) =>
        new() { Service = service, Route = route, Requests = _requests, Errors = _errors, Latencies = { _latencies } };
}

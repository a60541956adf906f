using System.Collections.Concurrent;
using System.Globalization;
using Orchestrator.Http.Messages;
using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Prometheus;

namespace Orchestrator.Http.Proxy;

/// <summary>Writes a line of the access log for each HTTP request, and counts requests for Prometheus.</summary>
public sealed class RequestRecords(AccessLog log, MetricFactory metrics)
{
    [ThreadStatic]
    private static ByteWriter? t_line;

    private readonly ConcurrentDictionary<string, ServiceRecords> _services = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(string Service, string Name), RouteRecords> _routes = [];
    private readonly Counter _requests = metrics.CreateCounter(
        "orchestrator_http_requests_total", "HTTP requests answered, by service and status.", "service", "code");
    private readonly Counter _retries = metrics.CreateCounter(
        "orchestrator_http_retries_total", "Times that another replica was tried because one could not be connected to.", "service");
    private readonly Histogram _seconds = metrics.CreateHistogram(
        "orchestrator_http_request_seconds", "From a request's headers to the end of its answer.",
        new HistogramConfiguration { LabelNames = ["service"], Buckets = Histogram.ExponentialBuckets(0.001, 2, 14) });

    /// <summary>Gets the lines with a status from 500 once more, so that good requests do not displace them.</summary>
    public AccessLog? Failures { private get; init; }

    /// <summary>The number of requests that were passed to replicas, by service.</summary>
    public IReadOnlyDictionary<string, long> Passed =>
        _services.Where(s => s.Value.Passed > 0).ToDictionary(s => s.Key, s => s.Value.Passed, StringComparer.Ordinal);

    public IEnumerable<RouteCounters> Routes => _routes.Select(r => r.Value.ToMessage(r.Key.Service, r.Key.Name));

    internal void Note(in RequestNote note)
    {
        if (note.Destination is { } to)
            (to.Records ??= _routes.GetOrAdd((to.ServiceId, HttpRoutes.Name(to.Route)), _ => new()))
                .Count(note.Status, note.Took);
        note.Backend?.Records?.Count(note.Status, note.Took);
        _services.GetOrAdd(note.Service, static (name, all) => new ServiceRecords(all, name), this).Count(note);
        var line = t_line ??= new ByteWriter();
        line.Clear();
        AccessLine.Write(line, note, DateTimeOffset.UtcNow);
        log.Write(line.Written.Span);
        if (note.Status >= 500)
            Failures?.Write(line.Written.Span);
    }

    /// <summary>
    /// The counters of one service. They are stored here, because looking them up by their labels takes longer.
    /// </summary>
    private sealed class ServiceRecords(RequestRecords all, string service)
    {
        private readonly Counter.Child?[] _codes = new Counter.Child?[1000];
        private Histogram.Child? _seconds;
        private long _passed;

        public long Passed => Interlocked.Read(ref _passed);

        public void Count(in RequestNote note)
        {
            var code = note.Status;
            (_codes[code] ??= all._requests.WithLabels(service, code.ToString(CultureInfo.InvariantCulture))).Inc();
            if (note.Attempts == 0)
                return;
            Interlocked.Increment(ref _passed);
            // Do not measure the duration if the connection switched to another protocol, such as WebSocket. The client
            // decides how long such a connection lasts.
            if (code != 101)
                (_seconds ??= all._seconds.WithLabels(service)).Observe(note.Took.TotalSeconds);
            if (note.Attempts > 1)
                all._retries.WithLabels(service).Inc(note.Attempts - 1);
        }
    }
}

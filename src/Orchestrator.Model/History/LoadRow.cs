using System.Globalization;

namespace Orchestrator.Model.History;

/// <summary>One metric of a subject over a time, as a chart of one line.</summary>
/// <param name="AtMs">The beginning of the step with the peak, or with the first of the worst failures.</param>
public sealed record LoadRow(string Name, string Chart, string Peak, long AtMs)
{
    public const int MaxColumns = 24;

    private const string Bars = "▁▂▃▄▅▆▇█";
    private const char Empty = '·', Restart = 'R', OomKill = 'K';

    private static readonly (Metric Metric, string Name, Func<float, string> Show)[] ShownMetrics =
    [
        (Metric.Cpu, "cpu", cores => Write($"{cores:0.00} cores")),
        (Metric.Memory, "memory", bytes => Amount.Bytes((long)bytes)),
        (Metric.DiskUsed, "disk", share => Write($"{share * 100:0}%")),
        (Metric.Requests, "requests", rate => Write($"{rate:0.##}/s")),
        (Metric.Errors, "errors", rate => Write($"{rate:0.##}/s")),
        (Metric.LatencyHigh, "latency", seconds => Write($"{seconds * 1000:0.#} ms")),
    ];

    /// <summary>Returns a row for CPU and memory, and for each other metric that is not always 0. A column shows the
    /// highest value of its time, so that a short peak stays visible.</summary>
    public static List<LoadRow> Of(MetricSeries series, long sinceMs, long untilMs)
    {
        if (series.Points.Count == 0)
            return [];
        var firstMs = sinceMs - sinceMs % series.StepMs;
        var steps = (untilMs - firstMs) / series.StepMs + 1;
        var width = (int)Math.Clamp(steps, 1, MaxColumns);
        var points = series.Points.ToLookup(
            point => Math.Clamp((point.AtMs - firstMs) / series.StepMs * width / steps, 0, width - 1));
        var columns = Enumerable.Range(0, width).Select(column => points[column].ToList()).ToList();
        return
        [
            .. from each in ShownMetrics
               let peak = series.Points.MaxBy(point => PeakOf(point, each.Metric))!
               let highest = PeakOf(peak, each.Metric)
               where highest > 0 || each.Metric <= Metric.Memory
               select new LoadRow(each.Name, Draw(columns, each.Metric, highest), each.Show(highest), peak.AtMs),
            .. OfFailures(series, columns),
        ];
    }

    private static string Draw(List<List<MetricPoint>> columns, Metric metric, float highest) =>
        string.Concat(columns.Select(points => points.Count == 0 ? Empty : highest == 0 ? Bars[0]
            : Bars[(int)Math.Ceiling(points.Max(point => PeakOf(point, metric)) / highest * (Bars.Length - 1))]));

    private static IEnumerable<LoadRow> OfFailures(MetricSeries series, List<List<MetricPoint>> columns)
    {
        var (restarts, kills) = (Sum(series.Points, Metric.Restarts), Sum(series.Points, Metric.OomKills));
        if (restarts == 0)
            yield break;
        var marks = columns.Select(points => Sum(points, Metric.OomKills) > 0 ? OomKill
            : Sum(points, Metric.Restarts) > 0 ? Restart : Empty);
        var first = series.Points.First(p => Sum([p], kills > 0 ? Metric.OomKills : Metric.Restarts) > 0);
        yield return new LoadRow(
            "restarts", string.Concat(marks), kills > 0 ? $"{restarts}, {kills} by OOM" : $"{restarts}", first.AtMs);
    }

    private static float PeakOf(MetricPoint point, Metric metric) => point.Peaks.ElementAtOrDefault((int)metric);

    private static int Sum(IEnumerable<MetricPoint> points, Metric metric) =>
        (int)Math.Round(points.Sum(point => point.Values.ElementAtOrDefault((int)metric)));

    private static string Write(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}

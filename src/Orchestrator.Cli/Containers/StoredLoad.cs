using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.History;

namespace Orchestrator.Cli.Containers;

/// <summary>Implements <c>--since</c> of the commands for statistics, which prints what the servers have stored.
/// </summary>
internal sealed class StoredLoad
{
    private const int CallsAtOnce = 8;

    // The names are in the order of the enum Metric.
    private static readonly string[] SeriesFields =
    [
        "cpus", "memoryBytes", "receivedBytesPerSecond", "sentBytesPerSecond", "readBytesPerSecond",
        "writtenBytesPerSecond", "usedDiskShare", "requestsPerSecond", "errorsPerSecond", "medianSeconds",
        "p99Seconds", "restarts", "oomKills",
    ];

    private readonly Option<long> _since =
        LogOptionSet.Time("--since", "show the stored load since a time, or since a duration ago");
    private readonly Option<long> _until = LogOptionSet.Time("--until", "with --since: end at this time [now]");

    public void AddTo(Command command)
    {
        command.Add(_since);
        command.Add(_until);
    }

    public bool IsAsked(ParseResult parse) => parse.GetValue(_since) != 0 || parse.GetValue(_until) != 0;

    /// <param name="subjects">Names such as "service:shop/web".</param>
    public async Task<int> ShowAsync(
        Session session, ParseResult parse, IEnumerable<string> subjects, CancellationToken stop)
    {
        var nowMs = session.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var untilMs = parse.GetValue(_until) is > 0 and var until ? Math.Min(until, nowMs) : nowMs;
        var sinceMs = parse.GetValue(_since) is not 0 and var since ? Math.Max(since, 1) : untilMs - 3_600_000;
        var (client, all) = (new Histories.HistoriesClient(session.Servers), new List<(string, MetricSeries Series)>());
        foreach (var some in subjects.Distinct().Chunk(CallsAtOnce))
            all.AddRange(await Task.WhenAll(some.Select(async subject => (subject, await client.ReadMetricsAsync(
                new ReadMetricsRequest { Subject = subject, SinceMs = sinceMs, UntilMs = untilMs },
                cancellationToken: stop)))));
        session.Warn(all.SelectMany(each => each.Series.Warnings).Distinct());
        if (all.TrueForAll(each => each.Series.Points.Count == 0))
            session.Warn(["nothing was measured in this time"]);
        return session.Show(() => JsonOutput.List(all, ToJson), () => ToTable(all, sinceMs, untilMs));
    }

    private static Table ToTable(List<(string Subject, MetricSeries Series)> all, long sinceMs, long untilMs)
    {
        var table = new Table("NAME", "METRIC", "CHART", "PEAK", "AT");
        foreach (var (subject, series) in all)
            foreach (var (index, row) in LoadRow.Of(series, sinceMs, untilMs).Index())
                table.Add(
                    index == 0 ? NameOf(subject) : "", row.Name, row.Chart, row.Peak,
                    DateTimeOffset.FromUnixTimeMilliseconds(row.AtMs).ToLocalTime()
                        .ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture));
        return table;
    }

    private static JsonObject ToJson((string Subject, MetricSeries Series) each) => new JsonObject
    {
        ["kind"] = each.Subject.Split(':')[0], ["name"] = NameOf(each.Subject), ["stepMs"] = each.Series.StepMs,
        ["points"] = JsonOutput.List(each.Series.Points, point => new JsonObject
        {
            ["time"] = DateTimeOffset.FromUnixTimeMilliseconds(point.AtMs)
                .ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture),
            ["values"] = Name(point.Values), ["peaks"] = Name(point.Peaks),
        }),
    };

    private static JsonObject Name(IEnumerable<float> values) =>
        new JsonObject(SeriesFields.Zip(values, (name, value) => KeyValuePair.Create<string, JsonNode?>(name, value)));

    private static string NameOf(string subject) => subject.Split(':', 2)[1];
}

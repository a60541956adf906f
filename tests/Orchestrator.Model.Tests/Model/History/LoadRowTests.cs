using Orchestrator.Model;
using Orchestrator.Model.History;
using Xunit;

namespace Orchestrator.Tests.Model.History;

public sealed class LoadRowTests
{
    private const long StepMs = 15_000;

    [Fact]
    public void A_chart_shows_the_peak_the_gaps_and_the_failures()
    {
        var series = Series(Point(0, 10), Point(1, 40, restarts: 1), Point(3, 70, restarts: 1, kills: 1));

        var rows = LoadRow.Of(series, 0, 4 * StepMs);

        Assert.Equal(["cpu", "memory", "restarts"], rows.Select(row => row.Name));
        Assert.Equal(("▂▅·█·", 3 * StepMs), (rows[1].Chart, rows[1].AtMs));
        Assert.Equal(new LoadRow("restarts", "·R·K·", "2, 1 by OOM", 3 * StepMs), rows[2]);
    }

    [Fact]
    public void A_short_peak_stays_visible_in_a_long_time()
    {
        var series = Series([.. Enumerable.Range(0, 480).Select(step => Point(step, step == 250 ? 700 : 0))]);

        Assert.Equal("▁▁▁▁▁▁▁▁▁▁▁▁█▁▁▁▁▁▁▁▁▁▁▁", LoadRow.Of(series, 0, 479 * StepMs)[1].Chart);
    }

    private static MetricSeries Series(params MetricPoint[] points) =>
        new MetricSeries { StepMs = StepMs, Points = { points } };

    private static MetricPoint Point(int step, float memory, int restarts = 0, int kills = 0)
    {
        var values = new float[Subjects.Metrics];
        (values[(int)Metric.Memory], values[(int)Metric.Restarts]) = (memory, restarts);
        values[(int)Metric.OomKills] = kills;
        return new MetricPoint { AtMs = step * StepMs, Values = { values }, Peaks = { values } };
    }
}

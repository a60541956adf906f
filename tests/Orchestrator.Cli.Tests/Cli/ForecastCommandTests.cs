using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class ForecastCommandTests : IAsyncLifetime
{
    private FakeCluster _cluster = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await FakeCluster.StartAsync();
        _cluster.Forecast = new Forecast
        {
            Machines = { "a" }, Summary = "shop/db would stop", Stops = { "shop/db stops, because it has no room" },
            Services =
            {
                new ServiceFate { Service = "shop/db", Fate = Fate.Waits, Reason = "no room", Remedy = "make some" },
                new ServiceFate { Service = "shop/web", Fate = Fate.Moves, Nodes = { "b", "c" } },
                new ServiceFate { Service = "shop/cache" },
            },
        };
    }

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task The_doctor_lists_the_fates_and_fails_only_if_it_is_strict()
    {
        var (exitCode, output, _) = await _cluster.OrcAsync(["doctor", "--without", "a", "--without", "zone=x"]);

        Assert.Equal((0, """
            shop/cache  stays
            shop/web    moves to b, c
            shop/db     waits: no room
                        → make some

            Without a, shop/db would stop.

            """), (exitCode, output));
        Assert.Equal(["a", "zone=x"], _cluster.Requests.OfType<ForecastLossRequest>().Single().Machines);
        (exitCode, output, _) = await _cluster.OrcAsync(["doctor", "--without", "a", "--strict", "-o", "json"]);
        Assert.Equal((1, "FATE_WAITS"), (exitCode, (string?)JsonNode.Parse(output)!["services"]![0]!["fate"]));
        Assert.Equal(2, (await _cluster.OrcAsync(["doctor", "--without", "a", "--machine"])).ExitCode);
    }

    [Fact]
    public async Task A_dry_run_changes_nothing_and_fails_only_where_the_drain_would()
    {
        string[] drain = ["node", "drain", "a", "--deadline", "1m", "--wait", "--dry-run"];

        var (exitCode, output, error) = await _cluster.OrcAsync(drain);

        Assert.Equal((0, "dry run: nothing was changed\n"), (exitCode, error));
        Assert.EndsWith("After a drain of a, shop/db would stop.\n", output, StringComparison.Ordinal);
        Assert.Equal(60_000, Assert.IsType<ForecastDrainRequest>(Assert.Single(_cluster.Requests)).DeadlineMs);
        _cluster.Forecast!.Refusals.Add("it would start empty");
        Assert.Equal(1, (await _cluster.OrcAsync(drain)).ExitCode);
    }

    [Fact]
    public async Task A_drain_names_what_it_stops_before_it_begins()
    {
        var (exitCode, output, error) = await _cluster.OrcAsync(["node", "drain", "a"]);

        Assert.Equal((0, "warning: shop/db stops, because it has no room\n"), (exitCode, error));
        Assert.Equal("node a is drained: replicas of shop/db get no successor, and any others move\n", output);
        Assert.IsType<ForecastDrainRequest>(_cluster.Requests.First());
        Assert.True(_cluster.Requests.OfType<UpdateNodeRequest>().Single().IsForeseen);
    }

    [Theory]
    [InlineData("", "n", 0, false)]
    [InlineData("", "y", 0, true)]
    [InlineData("--yes", "", 0, true)]
    [InlineData("", "", 1, true)]
    public async Task A_person_is_asked_before_a_drain_stops_a_service(
        string flag, string answer, int remaining, bool drains)
    {
        _cluster.HasTerminal = true;
        (_cluster.Forecast!.Services[0].Replicas, _cluster.Forecast.Services[0].Remaining) = (2, remaining);

        var (exitCode, _, _) = await _cluster.OrcAsync(
            $"node drain a {flag}".Trim().Split(' '), Encoding.UTF8.GetBytes($"{answer}\n"));

        Assert.Equal((drains ? 0 : 1, drains), (exitCode, _cluster.Requests.OfType<UpdateNodeRequest>().Any()));
    }

    [Fact]
    public async Task A_failed_forecast_stops_only_the_dry_run()
    {
        _cluster.Forecast = null;

        var (exitCode, _, error) = await _cluster.OrcAsync(["node", "drain", "a", "--dry-run"]);

        Assert.Equal(1, exitCode);
        Assert.Contains("needs a newer release", error, StringComparison.Ordinal);
        Assert.Empty(_cluster.Requests);
        Assert.Equal(
            (0, "node a is drained: its replicas are being replaced elsewhere\n", ""),
            await _cluster.OrcAsync(["node", "drain", "a"]));
    }
}

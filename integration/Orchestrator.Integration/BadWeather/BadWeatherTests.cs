using System.Globalization;
using System.Text.RegularExpressions;
using Xunit;

namespace Orchestrator.Integration.BadWeather;

/// <summary>Healing does no harm on bad links. ORC_WEATHER_MINUTES and ORC_WEATHER_SEED change the run.</summary>
[Slow(Part.Weather)]
public sealed class BadWeatherTests : IAsyncLifetime
{
    private const string Stack = "weather";
    private const string Compose = $$"""
        name: {{Stack}}
        x-small: &small {image: "{{Lab.Registry}}/busybox:1", init: true, stop_grace_period: 1s}
        services:
          web:
            <<: *small
            command: [sh, -c, 'n=0; while :; do n=$$((n + 1)); echo "$$(hostname) $$n"; sleep 1; done']
            deploy: {replicas: 3}
          flood: {<<: *small, command: [sleep, "100000"], deploy: {replicas: 3} }
          job:
            <<: *small
            restart: "no"
            volumes:
              - {type: bind, source: /srv/marks, target: /marks, x-orc-shared: true, bind: {create_host_path: true} }
            deploy: {replicas: 0}
        """;

    private readonly Lab _lab = new();

    public ValueTask InitializeAsync()
    {
        Lab.NeedsRoot();
        return _lab.InitializeAsync();
    }

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task No_replica_is_replaced_no_job_runs_twice_and_no_line_of_a_log_is_lost()
    {
        var duration = TimeSpan.FromMinutes(Number("ORC_WEATHER_MINUTES", 20));
        TestCommands.SetLimit(duration * 4 + TimeSpan.FromMinutes(10));
        (await _lab.ApplyAsync(Compose)).Succeeded();
        var (before, weather) = (await ReplicasAsync(), new Weather(_lab, Stack, Number("ORC_WEATHER_SEED", 1)));
        await weather.SpoilLinksAsync();
        var following = _lab.ScriptAsync(
            "run", "laptop", "timeout", $"{duration.TotalSeconds}", Lab.Program("orc"), "logs", "-f", $"{Stack}/web");

        using var stop = new CancellationTokenSource(duration);
        await Task.WhenAll(weather.RunAsync(stop.Token), RunJobsAsync(stop.Token));

        await Wait.UntilAsync("the spares to stop", async () => (await ReplicasAsync()).Count == before.Count);
        Assert.Equal(before, await ReplicasAsync());
        var begun = await MarksAsync();
        _lab.Report($"{begun.Count} jobs have begun");
        Assert.NotEmpty(begun);
        Assert.Distinct(begun);
        AssertWhole(await following, duration);
    }

    private static int Number(string variable, int usual) => Environment.GetEnvironmentVariable(variable) is { } text
        ? int.Parse(text, CultureInfo.InvariantCulture) : usual;

    private static void AssertWhole(CommandResult log, TimeSpan duration)
    {
        const int EndedByTimeout = 124;
        Assert.True(log.ExitCode == EndedByTimeout, log.Error);
        var replicas = Regex.Matches(log.Output, @"(\S+) (\d+)$", RegexOptions.Multiline)
            .GroupBy(line => line.Groups[1].Value, line => int.Parse(line.Groups[2].Value)).ToList();
        Assert.All(replicas, numbers => Assert.Equal(Enumerable.Range(1, numbers.Count()), numbers));
        // The other logs are those of spares.
        Assert.Equal(Lab.Agents.Length, replicas.Count(numbers => numbers.Count() >= duration.TotalSeconds / 2));
    }

    // A command may fail while no server leads. Its job then begins once or never.
    private async Task RunJobsAsync(CancellationToken stop)
    {
        for (var number = 1; !stop.IsCancellationRequested; number++)
        {
            var run = await _lab.OrcAsync(
                "run", "--cluster", "--rm", "--service", $"{Stack}/job", "sh", "-c",
                $"echo {number} >>/marks/all; sleep 15");
            if (run.ExitCode != 0)
                _lab.Report($"job {number} has ended with {run.ExitCode}: {run.Error}");
        }
    }

    private async Task<List<string>> MarksAsync()
    {
        var files = await Task.WhenAll(
            Lab.Agents.Select(agent => _lab.ScriptAsync("run", agent, "cat", "/srv/marks/all")));
        return [.. files.SelectMany(file => file.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries))];
    }

    private async Task<List<string>> ReplicasAsync() =>
    [
        .. (await _lab.OrcListAsync("ps", Stack)).Where(r => Lab.Text(r!, "service") is "web" or "flood")
            .Where(r => Lab.State(r!) == "RUNNING")
            .Select(r => $"{Lab.Text(r!, "id")} {Lab.State(r!)}").Order(),
    ];
}

using Orchestrator.Model;
using Orchestrator.Tests.Control.Volumes;
using Orchestrator.Tests.Model;
using Xunit;
using static Orchestrator.Tests.Control.Volumes.StandbyCluster;

namespace Orchestrator.Tests.Control.Nodes;

/// <summary>A real server gives forecasts, and keeps one for each machine.</summary>
[AfterGate]
public sealed class ForecastCallTests
{
    [Fact]
    public async Task The_status_gets_a_stored_forecast_from_the_second_worker_on()
    {
        await using var cluster = await StartWithAsync(Specs.Service("db").Mount("data"));
        async Task<Survival?> AskAsync() =>
            (await cluster.Api.ExamineAsync(new ExamineRequest { Quick = true }, cancellationToken: Stop)).Survival;
        Assert.Null(await AskAsync());

        await cluster.JoinAsync("b");

        await Wait.UntilAsync(async () => await AskAsync() is not null);
        Assert.Equal(["a", "server1"], (await AskAsync())!.CriticalMachines);
    }

    [Fact]
    public async Task A_name_must_mean_a_machine()
    {
        await using var cluster = await StartWithAsync(Specs.Service("web"));
        Task<Forecast> AskAsync(params string[] names) => cluster.Api
            .ForecastLossAsync(new ForecastLossRequest { Machines = { names } }, cancellationToken: Stop).ResponseAsync;

        Assert.Equal(["shop/web"], (await AskAsync("a")).Outages);
        Assert.Contains("'zone=x'", await RefusalAsync(() => AskAsync("a", "zone=x")), StringComparison.Ordinal);
        Assert.Equal("machines has 0 names; it must have 1 to 1000", await RefusalAsync(() => AskAsync()));
    }

    [Theory, InlineData(false, 1), InlineData(true, 0)]
    public async Task A_drain_warns_a_caller_that_has_seen_no_forecast(bool isForeseen, int warnings)
    {
        await using var cluster = await StartWithAsync(Specs.Service("web").Reserve(0, 4096));
        var drain = new UpdateNodeRequest { Node = "a", Availability = Availability.Drain, IsForeseen = isForeseen };

        var answer = await cluster.Api.UpdateNodeAsync(drain, cancellationToken: Stop);

        Assert.Equal(warnings, answer.Warnings.Count);
        Assert.All(answer.Warnings, text => Assert.StartsWith("shop/web stops, ", text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_dry_run_has_the_findings_of_the_real_drain()
    {
        await using var cluster = await StartWithAsync(Specs.Service("db", image: "postgres:17")
            .With(spec => spec.Container.UnnamedVolumes.Add("/var/lib/postgresql/data")));
        Task<Forecast> AskAsync() => cluster.Api.ForecastDrainAsync(
            new ForecastDrainRequest { Nodes = { "a" }, Checks = true }, cancellationToken: Stop).ResponseAsync;
        Assert.Contains("no other node can run", Assert.Single((await AskAsync()).Refusals), StringComparison.Ordinal);

        await cluster.JoinAsync("b");

        var forecast = await AskAsync();
        Assert.Empty(forecast.Refusals);
        Assert.StartsWith("the cluster moves volume", Assert.Single(forecast.Warnings), StringComparison.Ordinal);
        Assert.Equal(Availability.Active, cluster.State.Nodes["a"].Availability);
    }

    private static async Task<StandbyCluster> StartWithAsync(ServiceSpec service)
    {
        var cluster = await StartAloneAsync();
        await cluster.JoinAsync("a");
        await cluster.DoAsync(Specs.Put(Specs.Stack("shop", service).WithItsVolumes()));
        await cluster.RunsOnAsync("a");
        return cluster;
    }
}

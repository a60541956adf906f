using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Standbys;

namespace Orchestrator.Tests.Model.Planning;

/// <summary>Asks a fake cluster for forecasts with short calls.</summary>
internal static class Forecasts
{
    public static ForecastFacts Facts(this FakeCluster cluster, StandbyFacts? standbys = null) => new ForecastFacts(
        cluster.NowMs, SilenceLimits.Default,
        standbys ?? new StandbyFacts(new Dictionary<string, StandbyReport>(), cluster.NowMs, _ => default));

    /// <param name="names">Hostnames or labels, with blanks between them.</param>
    public static Forecast Without(this FakeCluster cluster, string names, ForecastFacts? facts = null) =>
        new Forecaster(cluster.State, facts ?? cluster.Facts()).Lose(
            names.Split(' ').Select(name => MachineSet.Find(cluster.State, name)).Aggregate((a, b) => a.With(b)));

    public static Forecast AfterDrain(
        this FakeCluster cluster, string names, long? deadlineMs = null, bool leavesVolumes = false,
        ForecastFacts? facts = null) => new Forecaster(cluster.State, facts ?? cluster.Facts())
            .Drain([.. names.Split(' ').Select(name => cluster.State.Nodes[name])], deadlineMs, leavesVolumes);

    public static ServiceFate Of(this Forecast forecast, string service) =>
        forecast.Services.Single(fate => fate.Service == $"shop/{service}");

    /// <summary>Returns a text such as "Moves 1/1 b".</summary>
    public static string Brief(this Forecast forecast, string service) => forecast.Of(service) is var fate
        ? $"{fate.Fate} {fate.Remaining}/{fate.Replicas} {string.Join(' ', fate.Nodes)}".TrimEnd() : "";

    /// <summary>Returns a cluster whose services have started on a, before b has joined.</summary>
    public static FakeCluster StartOnA(params ServiceSpec[] services)
    {
        var cluster = new FakeCluster();
        cluster.Do(new Operation { PutCluster = new Cluster { Id = "test", FormatLevel = FormatLevel.Newest } });
        cluster.AddNode("a", memoryMiB: 16_384, labels: [new("zone", "north")]);
        cluster.Apply(services);
        cluster.Settle(patienceMs: 2000);
        cluster.AddNode("b");
        cluster.Settle(patienceMs: 2000);
        return cluster;
    }
}

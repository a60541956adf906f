using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;

namespace Orchestrator.Bench.Scale;

/// <summary>Measures the CPU time of forecasts. The first one includes the compilation of its code.</summary>
internal static class ForecastBench
{
    public static void Run(ClusterState state)
    {
        var standbys = new StandbyFacts(new Dictionary<string, StandbyReport>(), 0, _ => default);
        var nowMs = state.Replicas.Values.Max(replica => replica.RunningMs);
        var facts = new ForecastFacts(nowMs, SilenceLimits.Default, standbys);
        var node = state.Nodes.Values.MaxBy(each => state.ReplicasOn(each.Id).Live)!;
        Forecaster Begin() => new Forecaster(state, facts);
        Console.WriteLine($"forecasts for {state.Nodes.Count} nodes with {state.Replicas.Count} replicas:");
        Measure("the first loss of a node", () => Begin().Lose(MachineSet.Find(state, node.Id)).Summary);
        Measure("the loss of a node", () => Begin().Lose(MachineSet.Find(state, node.Id)).Summary);
        Measure("the drain of a node", () => Begin().Drain([node]).Summary);
        var zone = MachineSet.Find(state, $"zone={node.Labels["zone"]}");
        Measure($"the loss of a zone with {zone.Nodes.Count} nodes", () => Begin().Lose(zone).Summary);
        Measure("the loss of each node in turn", () => MachineLoss.Survey(
            MachineSet.ListSingles(state).Select(Begin().Lose).Select(MachineLoss.Of), nowMs).Summary);
    }

    private static void Measure(string what, Func<string> forecast)
    {
        var began = Environment.CpuUsage.TotalTime;
        var summary = forecast();
        var took = Environment.CpuUsage.TotalTime - began;
        Console.WriteLine($"  {what}: {(long)took.TotalMilliseconds} ms; {summary}");
    }
}

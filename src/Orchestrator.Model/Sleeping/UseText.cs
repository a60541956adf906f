using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Sleeping;

/// <summary>Names the use that keeps a service awake.</summary>
internal static class UseText
{
    /// <returns>The end of a sentence, or null if no node has seen a use.</returns>
    public static string? Find(ClusterState state, SleepFacts facts, Service service) =>
        (from report in facts.Reports
         let use = report.Value.Uses.GetValueOrDefault(service.Id)
         where use is not null && state.Nodes.ContainsKey(report.Key)
         orderby use.Kind descending
         select Describe(state, service, state.Nodes[report.Key], use)).FirstOrDefault();

    private static string Describe(ClusterState state, Service service, Node node, SleepUse use)
    {
        var sleep = service.Spec.Sleep.WithDefaults();
        var when = $"on {node.Hostname} within the last {Amount.Time(sleep.AfterMs)}";
        return use.Kind switch
        {
            SleepUseKind.File => $"sleep would delete {new PrivateText(use.Detail)}; put it into a volume, or allow "
                + "that with a time such as `x-orc-sleep: 15m`",
            SleepUseKind.Cpu => $"it has used more than {sleep.CpuPercent}% of a core {when}",
            SleepUseKind.Connection => $"it has had a connection from {ClientOf(state, service, node, use)} {when}",
            _ => $"it has had a request {when}",
        };
    }

    private static string ClientOf(ClusterState state, Service service, Node node, SleepUse use) =>
        state.ReplicasOn(node.Id).All.Values.Where(replica => replica.Stack == service.Stack && replica.IsLive())
            .FirstOrDefault(replica => replica.Observed?.Addresses.Values.Contains(use.Detail) == true)?.Service
        ?? $"{new PrivateText(use.Detail)}";
}

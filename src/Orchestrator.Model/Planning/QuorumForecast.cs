using Orchestrator.Model.State;

namespace Orchestrator.Model.Planning;

/// <summary>Tells whether a majority of the servers outlives a loss.</summary>
internal static class QuorumForecast
{
    public const string Subject = "quorum";

    public const string Remedy = "run three servers that do not fail together";

    /// <summary>Returns null if the quorum holds.</summary>
    public static Finding? FindConcern(ClusterState state, MachineSet lost, ForecastFacts facts)
    {
        if (lost.Servers.Count == 0)
            return null;
        var all = state.Cluster!.Servers;
        var left = all.ExceptBy(lost.Servers.Select(server => server.Id), server => server.Id)
            .ToLookup(server => facts.UnreachableServers.Contains(server.RaftAddress));
        var count = left[false].Count();
        var loss = all.Count == 1 ? "the only server would be lost" : $"{count} of {all.Count} servers would be left";
        return 2 * count > all.Count ? null : new Finding
        {
            Subject = Subject,
            Problem = $"{loss}, so nothing could change or move; other containers run on",
            Remedy = left[true].FirstOrDefault() is { } away ? $"bring {away.Hostname} back" : Remedy,
        };
    }
}

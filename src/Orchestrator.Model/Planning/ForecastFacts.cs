using Orchestrator.Model.Fencing;
using Orchestrator.Model.Images;
using Orchestrator.Model.Standbys;

namespace Orchestrator.Model.Planning;

/// <summary>The facts for a forecast that only the leader's memory has.</summary>
/// <param name="NowMs">The leader's clock.</param>
public sealed record ForecastFacts(long NowMs, SilenceLimits Limits, StandbyFacts Standbys)
{
    /// <summary>The newest measurements, by node id.</summary>
    public IReadOnlyDictionary<string, NodeCounters> Counters { get; init; } = new Dictionary<string, NodeCounters>();

    /// <summary>The images that connected nodes have, by node id.</summary>
    public IReadOnlyDictionary<string, SharingNode> Images { get; init; } = new Dictionary<string, SharingNode>();

    /// <summary>The Raft addresses of the servers that are away already.</summary>
    public IReadOnlyList<string> UnreachableServers { get; init; } = [];
}

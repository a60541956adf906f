using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Standbys;

/// <summary>Finds the received copies of volumes that the cluster will never use.</summary>
/// <param name="state">The state, which must be read last. An ended transfer has left its result there.</param>
/// <param name="running">The arrivals of the leader's running transfers, which must be read after the reports.</param>
/// <param name="facts">The reports of the nodes.</param>
public sealed class UnusedArrivals(ClusterState state, IReadOnlyCollection<string> running, StandbyFacts facts)
{
    /// <summary>The time for an arrival from before a restore or from another cluster, whose state may have named it.
    /// </summary>
    public const long ForeignMs = 7 * StandbySpecs.DayMs;

    /// <summary>Returns the beginning of the names of new arrivals. It changes when the cluster is restored.</summary>
    public static string PrefixOf(ClusterState state) => Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes($"{state.Cluster?.Id} {state.Cluster?.RestoreId}")), 0, 4);

    /// <summary>Returns the node's unused arrivals, with the time for which each one stays.</summary>
    public Dictionary<string, long> On(string nodeId) => (facts.Reports.GetValueOrDefault(nodeId)?.Arrivals ?? [])
        .Except(running).Where(arrival => !IsNamed(arrival)).ToDictionary(arrival => arrival, KeepMs);

    // A machine that has joined again has another id than the one in the record of its copy.
    private bool IsNamed(string arrival) =>
        state.Volumes.Values.Any(volume => volume.Copies.Any(copy => copy.Arrival == arrival));

    private long KeepMs(string arrival) =>
        arrival.StartsWith(PrefixOf(state), StringComparison.Ordinal) ? 0 : ForeignMs;
}

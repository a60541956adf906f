using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Reporting;

/// <summary>Limits what a node may report about replicas: only about its own replicas, and only with addresses of its
/// own.</summary>
public static class ObservedCheck
{
    /// <returns>The accepted reports, with values within their limits.</returns>
    public static IReadOnlyList<SetObservedReport> Check(
        ClusterState state, string nodeId, IEnumerable<SetObservedReport> reports, Remarks remarks) =>
        [.. reports.Where(r => r.Observed is not null && IsOn(state, nodeId, r.ReplicaId, remarks)).Select(r => Check(state, nodeId, r, remarks))];

    /// <summary>Returns whether the replica is on the node. A late report on a removed replica is no mistake, so it
    /// causes no remark.</summary>
    internal static bool IsOn(ClusterState state, string nodeId, string replicaId, Remarks remarks)
    {
        if (state.Replicas.GetValueOrDefault(replicaId) is not { } replica)
            return state.Nodes.GetValueOrDefault(nodeId)?.Unclaimed.Any(u => u.ReplicaId == replicaId) == true;
        if (replica.NodeId != nodeId)
            remarks.Add($"replica {replica.Id} is on another node");
        return replica.NodeId == nodeId;
    }

    private static SetObservedReport Check(ClusterState state, string nodeId, SetObservedReport report, Remarks remarks)
    {
        var observed = report.Observed;
        var foreign = observed.Addresses.Where(a => !IsOf(state, nodeId, a.Key, a.Value)).ToList();
        if (foreign.Count == 0 && observed.Message.Length == 0 && observed.ChangedFiles.Count == 0
            && observed.OpenPorts.Count + observed.MissingPorts.Count + observed.UnchangedPaths.Count == 0
            && observed is { NodeLackedMemory: false, Restarts: 0, HasLease: false })
            return report;
        foreach (var (network, address) in foreign.Where(a => state.Networks.ContainsKey(a.Key)))
            remarks.Add($"replica {report.ReplicaId}: {ShortText.Of(address, 50)} is no address of this node on network {network}");
        var next = observed.Clone();
        next.Message = remarks.Within(ShortText.MessageMost, observed.Message, $"the message of replica {report.ReplicaId}");
        next.Message = ReportedWords.Protect(next);
        foreach (var (network, _) in foreign)
            next.Addresses.Remove(network);
        PortReports.Limit(next);
        next.Restarts = Math.Max(0, next.Restarts);
        next.HasLease &= state.FormatLevel >= FormatLevel.Eighth;
        next.ChangedFiles.Clear();
        next.UnchangedPaths.Clear();
        if (state.Replicas.TryGetValue(report.ReplicaId, out var replica))
            next.ChangedFiles.Add(VolumeNames.Pinning(replica.Stack, replica.Spec, replica.Slot)
                .Intersect(observed.ChangedFiles, StringComparer.Ordinal));
        return new() { ReplicaId = report.ReplicaId, Observed = next };
    }

    private static bool IsOf(ClusterState state, string nodeId, string networkId, string address) =>
        state.Networks.GetValueOrDefault(networkId) is { } network && state.Nodes.GetValueOrDefault(nodeId) is { } node
        && IsOf(network, node, address);

    /// <summary>Returns whether an address is in the range of the network that belongs to the node.</summary>
    internal static bool IsOf(Network network, Node node, string address)
    {
        var subnet = Subnet.Of(network);
        if (subnet.ShareOf(address) is not { } share)
            return false;
        return subnet.IsWhole && !network.OnDemand ? share == node.Number
            : share >= subnet.FirstShare && network.Shares.All(s => s.Number != share || s.NodeNumber == node.Number);
    }
}

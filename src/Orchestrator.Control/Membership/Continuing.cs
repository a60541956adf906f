using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Membership;

/// <summary>
/// Continues the cluster with this server alone, after the administrator has given up the others as lost. They are
/// removed from the cluster, and refused if they come back, because their data is outdated from now on.
/// </summary>
internal static class Continuing
{
    /// <summary>Removes the other servers from the cluster's state, and tries again until this succeeds.</summary>
    public static Task CommitAsync(
        ReplicatedStore store, Proposals proposals, ServerMember self, CancellationToken cancellation) =>
        Founding.CommitAsync(store, proposals, state => NextChange(state, self), cancellation);

    /// <summary>Returns the next change to the state that is still needed, or an empty list if none is.</summary>
    public static IReadOnlyList<Operation> NextChange(ClusterState state, ServerMember self) => state switch
    {
        { Cluster: null } => [],
        // The newest format level allows all operations of this release. This server is the only one, so no server of
        // an earlier release would fail to read them.
        { FormatLevel: < FormatLevel.Newest } =>
            [new Operation { RaiseFormatLevel = new() { Level = FormatLevel.Newest } }],
        { Cluster.Servers: [var only] } when IsSame(only, self) => [],
        _ => [new Operation { AbandonServers = new() { Survivor = self } }],
    };

    /// <summary>Returns whether the cluster's record of a server has its present name and addresses.</summary>
    public static bool IsSame(ServerMember record, ServerMember present) =>
        (record.Id, record.Hostname, record.ApiAddress, record.RaftAddress)
        == (present.Id, present.Hostname, present.ApiAddress, present.RaftAddress);

    /// <summary>Returns the message for a server that was given up.</summary>
    /// <param name="directory">The directory with its outdated data, or null if it is on another machine.</param>
    /// <param name="server">The API address of a server that is still in the cluster.</param>
    public static string Refusal(string? directory, string server) =>
        $"the cluster has continued without this server, because it was given up as lost; so its data is outdated and "
        + $"must not be used; move {directory ?? "its directory server/"} away, and let it join as a new server: "
        + $"orcd server --join {server} --token-file FILE";
}

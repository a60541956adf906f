using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>
/// Creates a cluster. The record with its id, CA and tokens is first saved on this server's disk, so that a restart
/// continues with the same cluster. Then it is committed to the Raft log.
/// </summary>
internal static class Founding
{
    public static Cluster Create(ServerSettings settings, string dataKeyId, DateTimeOffset now)
    {
        var id = JoiningEndpoint.NewId();
        var authority = CertificateAuthority.Create(id);
        var server = JoinToken.Create(Role.Server, authority.Certificate);
        var agent = JoinToken.Create(Role.Agent, authority.Certificate);
        return new Cluster
        {
            Id = id,
            CaCertificatePem = authority.CertificatePem,
            CaKeyPem = authority.KeyPem,
            ServerToken = server.ToString(),
            AgentToken = agent.ToString(),
            ServerTokenHash = TokenCheck.Hash(server),
            AgentTokenHash = TokenCheck.Hash(agent),
            CreatedMs = now.ToUnixTimeMilliseconds(),
            Servers = { settings.Member(JoiningEndpoint.NewId()) },
            DataKeyId = dataKeyId,
            FormatLevel = FormatLevel.Newest,
        };
    }

    /// <summary>
    /// Writes the cluster's record to the replicated state, and tries again until this succeeds. If the state comes
    /// from a backup, it already has a record of the cluster. This server then continues that cluster alone, and the
    /// servers that are named in the backup are refused.
    /// </summary>
    public static Task CommitAsync(
        ReplicatedStore store, Proposals proposals, Cluster cluster, CancellationToken cancellation)
    {
        var self = cluster.Servers[0];
        return CommitAsync(store, proposals, state =>
            state.Cluster is null ? [new Operation { PutCluster = cluster }]
            : state.Cluster.Servers.Any(s => s.Id == self.Id) ? [] : Continuing.NextChange(state, self), cancellation);
    }

    /// <summary>
    /// Waits until this server is the Raft leader, and commits the changes that <paramref name="next"/> returns.
    /// Repeats this until there are none left.
    /// </summary>
    public static async Task CommitAsync(
        ReplicatedStore store, Proposals proposals, Func<ClusterState, IReadOnlyList<Operation>> next,
        CancellationToken cancellation)
    {
        while (true)
        {
            await store.WaitForLeadershipAsync(cancellation);
            if (next(store.State) is not { Count: > 0 } operations)
                return;
            var change = new Change();
            change.Operations.Add(operations);
            try
            {
                var result = await proposals.ProposeAsync(change, Actors.Leader, cancellation);
                if (result.Refusal is { } refusal)
                    throw new ServerStartException(refusal.Message);
            }
            catch (Exception e) when (e is NotLeaderException or OutcomeUnknownException)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), cancellation);
            }
        }
    }
}

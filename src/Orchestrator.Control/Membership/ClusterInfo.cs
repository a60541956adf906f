using System.Reflection;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>
/// Answers requests for information about the cluster. Every server answers from its own state, so that this works also
/// without a leader.
/// </summary>
internal sealed class ClusterInfo(ReplicatedStore store, Proposals proposals, ServerLevels levels, Identity identity)
{
    private static readonly TimeSpan s_attempt = TimeSpan.FromSeconds(2);

    public static string Version { get; } =
        typeof(ClusterInfo).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    public async Task<UpdateClusterResponse> UpdateAsync(
        UpdateClusterRequest request, Caller caller, CancellationToken cancellation)
    {
        var update = request.Update ?? new();
        if (DefaultKeys.FindSetError(update.Defaults) is { } unknown)
            throw Refusals.Invalid($"cluster: defaults: {unknown}");
        if (update is { HasNeededLoginsOnly: true, NeededLoginsOnly: false })
            throw Refusals.Invalid("cluster: node-logins is all, but workers get only the logins that they need");
        var result = await proposals.ProposeAsync(
            new Operation { UpdateCluster = update }, "", caller.Actor, cancellation);
        return result.Refusal is null ? Settings(store.State.Cluster!) : throw Refusals.Of(result.Refusal);
    }

    public async Task<GetClusterInfoResponse> AnswerAsync(
        GetClusterInfoRequest request, Caller caller, CancellationToken cancellation)
    {
        if (request.Tokens)
            caller.Need(Right.Own, Rights.Cluster);
        var info = caller.Rights.OwnsCluster ? await GetAsync(request, cancellation) : Get(request, withDigest: false);
        // The answer may contain join tokens. The caller's certificate may have been revoked while this server waited
        // for the leader's newest changes.
        RevocationCheck.CheckAgain(caller, store.State.Access);
        // A server without a leader may have missed a revocation. Root on a server still needs its tokens for repairs.
        var isCutOff = info.LeaderId.Length == 0 || info.Unreachable.Any(server => server.ServerId == info.LeaderId);
        if (request.Tokens && isCutOff && caller.Id != AccessRules.ServersAdministrator)
            throw Refusals.Unavailable("this server reaches no leader, so only its admin.json gets the join tokens");
        return info;
    }

    /// <summary>
    /// Waits until this server's state is as new as the leader's, and then answers from it. The leader also reports
    /// which servers it can reach.
    /// </summary>
    public async Task<GetClusterInfoResponse> GetAsync(GetClusterInfoRequest request, CancellationToken cancellation)
    {
        if (store.IsLeader || LeaderOf(store.State.Cluster) is not { } leader)
            return Get(request);
        var said = await AskLeaderAsync(leader, cancellation);
        await WaitForRevisionAsync(said.Revision, cancellation);
        var info = Get(request);
        info.Unreachable.Clear();
        info.Unreachable.AddRange(said.Unreachable);
        info.OlderServers.Clear();
        info.OlderServers.AddRange(said.OlderServers);
        return info;
    }

    /// <summary>Answers from this server's own state at once, without asking the leader.</summary>
    /// <param name="request">The request.</param>
    /// <param name="withDigest">False to leave out the digest, because it takes long to compute for a large
    /// state.</param>
    public GetClusterInfoResponse Get(GetClusterInfoRequest request, bool withDigest = true)
    {
        var state = store.State;
        var cluster = state.Cluster ?? throw Refusals.Unavailable("this server is still joining the cluster");
        return new GetClusterInfoResponse
        {
            Id = cluster.Id,
            Servers = { cluster.Servers },
            LeaderId = LeaderOf(cluster)?.Id ?? "",
            Term = store.Term,
            Revision = state.Revision,
            AnsweredBy = identity.Current.Id,
            ServerToken = request.Tokens ? cluster.ServerToken : "",
            AgentToken = request.Tokens ? cluster.AgentToken : "",
            NodesReady = state.Nodes.Values.Count(n => n.Answers()),
            NodesTotal = state.Nodes.Count,
            NodesCutOff = state.Nodes.Values.Count(n => n.CutOff),
            ReplicasCutOff = state.Nodes.Values.Where(n => n.CutOff).Sum(n => state.ReplicasOn(n.Id).Live),
            Version = Version,
            Locked = !cluster.LockedKey.IsEmpty,
            Settings = Settings(cluster),
            Digest = withDigest ? Convert.ToHexStringLower(state.Digest()) : "",
            Unreachable = { Unreachable(cluster) },
            FormatLevel = state.FormatLevel,
            KnownLevel = FormatLevel.Newest,
            AuthorityStep = cluster.AuthorityStep,
            IsRestored = cluster.RestoreId.Length > 0,
            IsDrill = cluster.IsDrill,
            StacksWaiting = cluster.WaitingStacks.Count(state.Stacks.ContainsKey),
            AbandonedServers = { cluster.AbandonedServers },
            OlderServers = { state.FormatLevel < FormatLevel.Newest ? levels.Older.Select(s => s.Id) : [] },
        };
    }

    private async Task<GetClusterInfoResponse> AskLeaderAsync(ServerMember leader, CancellationToken cancellation)
    {
        try
        {
            using var channel = new ServerChannel([leader.ApiAddress], identity) { Patience = TimeSpan.Zero };
            return await new Model.Membership.MembershipClient(channel).DescribeClusterAsync(
                new GetClusterInfoRequest(), deadline: DateTime.UtcNow + s_attempt, cancellationToken: cancellation);
        }
        catch (RpcException)
        {
            cancellation.ThrowIfCancellationRequested();
            return new() { Unreachable = { new UnreachableServer { ServerId = leader.Id } } };
        }
    }

    private async Task WaitForRevisionAsync(ulong revision, CancellationToken cancellation)
    {
        using var limit = new TimeLimit(s_attempt, cancellation);
        try
        {
            await store.WaitForRevisionAfterAsync(Math.Max(revision, 1) - 1, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // This server did not get the leader's newest changes in time. It answers from its own state anyway,
            // because an outdated answer is better than none.
        }
    }

    private ServerMember? LeaderOf(Cluster? cluster) => cluster?.Servers.FirstOrDefault(s => s.RaftAddress == store.LeaderRaftAddress);

    private IEnumerable<UnreachableServer> Unreachable(Cluster cluster) =>
        from member in store.Unreachable
        join server in cluster.Servers on member.RaftAddress equals server.RaftAddress
        select new UnreachableServer { ServerId = server.Id, SinceMs = member.Since.ToUnixTimeMilliseconds() };

    private static UpdateClusterResponse Settings(Cluster cluster) => new()
    {
        Rebalance = cluster.Rebalance,
        RebalanceAfterMs = cluster.RebalanceAfterMs,
        Silence = cluster.Silence,
        Acme = cluster.Acme,
        RegistryCopies = CopyRules.Wanted(cluster),
        RegistryTags = cluster.RegistryTags,
        NeededLoginsOnly = true,
        SubnetPool = cluster.SubnetPool,
        TraefikLabels = cluster.TraefikLabels,
        Wireguard = cluster.Wireguard,
        Name = cluster.Name,
        Defaults = DefaultKeys.Recommended,
    };
}

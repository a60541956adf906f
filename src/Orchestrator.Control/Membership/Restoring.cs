using Orchestrator.Control.Backups;
using Orchestrator.Control.Store.Members;
using Orchestrator.Control.Trust;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>
/// Creates a cluster again from a backup. The cluster keeps its id, its CA and its nodes. This server becomes its only
/// server. Each step can be repeated after a crash.
/// </summary>
internal static class Restoring
{
    private const int AncestorLimit = 16;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    /// <summary>Checks the backup, and writes its content into the directory of this server.</summary>
    /// <returns>The record of the cluster, with this server as the only one.</returns>
    /// <exception cref="ServerStartException">The backup cannot be used. Nothing was changed.</exception>
    public static async Task<Cluster> PrepareAsync(
        ServerDirectory directory, ServerSettings settings, RestoreOptions options, CancellationToken cancellation)
    {
        var restored = await RestoredBackup.ReadAsync(options, cancellation);
        var (backup, nowMs) = (restored.Backup, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        if (BackupCheck.Obstacle(backup) is { } obstacle)
            throw new ServerStartException($"{options.File}: {obstacle}");
        var cluster = backup.State.Cluster!.Clone();
        await RefuseIfOneRunsAsync(cluster, settings, options.Kind, cancellation);
        var state = SuspendAccess(Begin(backup.State, nowMs), directory, nowMs);
        if (options.Kind != RestoreKind.Servers)
            state = new RecoveryStart(restored, options, nowMs).From(state);
        state = WayOut.AfterRestore(state);
        using (var output = new AtomicFile(directory.RestoredSnapshot))
        {
            SnapshotFormat.Write(output.Content, state, (long)state.Revision, (long)state.Term);
            output.Commit();
        }
        if (!backup.Head.DataKey.IsEmpty)
            directory.DataKey.Restore(new DataKey(backup.Head.DataKey.ToByteArray()));
        cluster.Servers.Clear();
        cluster.Servers.Add(settings.Member(JoiningEndpoint.NewId()));
        return cluster;
    }

    /// <summary>
    /// Returns the state with which the store of this server begins: that of the backup that it restores. Returns null
    /// if it restores none.
    /// </summary>
    public static SnapshotFile? Seed(ServerDirectory directory)
    {
        if (directory.Founding is null || !File.Exists(directory.RestoredSnapshot))
            return null;
        using var file = File.OpenRead(directory.RestoredSnapshot);
        var (_, index, term) = SnapshotFormat.Read(file);
        return new SnapshotFile(directory.RestoredSnapshot, index, term);
    }

    /// <summary>
    /// Returns the state with which the restored cluster begins. Its new restore id makes each node report its
    /// containers and volumes when it connects. The state may have the newest format, because no other server must read
    /// it. Nodes that were down become ready, because they may have returned after the backup. The leader marks them as
    /// down again if they stay silent.
    /// </summary>
    internal static ClusterState Begin(ClusterState backup, long nowMs)
    {
        var raise = new Operation { RaiseFormatLevel = new() { Level = FormatLevel.Newest } };
        var expected = backup.Nodes.Values.Where(n => n.Status == NodeStatus.NodeDown).Select(
            n => new Operation { SetNodeStatus = new() { NodeId = n.Id, Status = NodeStatus.NodeReady } });
        var change = new Change { Operations = { raise, expected } };
        var (raised, _) = backup.Apply(change, backup.Revision, backup.Term);
        var snapshot = raised.ToSnapshot();
        snapshot.Cluster = SuccessorOf(raised.Cluster!, nowMs);
        // A replica that waited for a node may have run since, and its node would never start this id again.
        foreach (var waiting in snapshot.Replicas.Where(r => r.IsLive() && !r.IsPlaced()).ToList())
            snapshot.Replicas.Remove(waiting);
        snapshot.Sources.Clear();
        snapshot.Sources.Add(raised.Sources.Values.Select(SourceChanges.AfterRestore));
        snapshot.Stacks.Clear();
        snapshot.Stacks.Add(raised.Stacks.Values.Select(stack => PostponeEnd(stack, nowMs)));
        return ClusterState.FromSnapshot(snapshot);
    }

    private static ClusterState SuspendAccess(ClusterState state, ServerDirectory directory, long nowMs)
    {
        // Certificates count in whole seconds.
        var endMs = nowMs - (nowMs % TimeSpan.MillisecondsPerSecond) + (long)CertificateLife.Whole.TotalMilliseconds;
        var own = directory.LoadAdminContext()?.Admin.Certificate.SerialNumber;
        var snapshot = RestoredAccess.Suspend(state, nowMs, endMs, own).ToSnapshot();
        snapshot.Cluster = WithNewJoinTokens(state.Cluster!.Clone(), nowMs);
        return ClusterState.FromSnapshot(snapshot);
    }

    // The former token may have been replaced after the backup, because somebody else knew it.
    private static Cluster WithNewJoinTokens(Cluster cluster, long nowMs)
    {
        using var authority = CertificateAuthority.Of(cluster, Role.Server).Certificate;
        var (server, agent) = (JoinToken.Create(Role.Server, authority), JoinToken.Create(Role.Agent, authority));
        if (cluster.ServerToken.Length > 0)
            (cluster.ServerToken, cluster.ServerTokenHash) = (server.ToString(), TokenCheck.Hash(server));
        if (cluster.AgentToken.Length > 0)
            (cluster.AgentToken, cluster.AgentTokenHash) = (agent.ToString(), TokenCheck.Hash(agent));
        (cluster.ServerTokenMs, cluster.AgentTokenMs) = (nowMs, nowMs);
        return cluster;
    }

    // An apply may have moved the end of a preview since the backup, and the end deletes its data.
    private static Stack PostponeEnd(Stack stack, long nowMs) => stack.Preview is null ? stack : new Stack(stack)
    {
        Preview = { EndsMs = Math.Max(stack.Preview.EndsMs, nowMs + PreviewLimits.UsualLifeMs) },
    };

    private static Cluster SuccessorOf(Cluster cluster, long nowMs)
    {
        var next = new Cluster(cluster) { RestoreId = JoiningEndpoint.NewId(), IsDrill = false };
        next.Ancestors.Add(new Ancestor { Id = BackupNames.IdOf(cluster), UntilMs = nowMs });
        if (next.Ancestors.Count > AncestorLimit)
            next.Ancestors.RemoveAt(0);
        return next;
    }

    // Refuses to restore a cluster whose other servers still run, if this server has an address from the backup.
    // Running servers ask each missing server whether the cluster has continued without them. This server would confirm
    // that, and they would stop, although their data is newer. A user who says that all machines are lost is wrong
    // then, whatever the address is.
    private static async Task RefuseIfOneRunsAsync(
        Cluster cluster, ServerSettings settings, RestoreKind kind, CancellationToken cancellation)
    {
        if (kind != RestoreKind.Everything && cluster.Servers.All(s => s.ApiAddress != settings.ApiAddress))
            return;
        var trials = await Task.WhenAll(
            from server in cluster.Servers
            where server.ApiAddress != settings.ApiAddress
            select TcpTrial.TryAsync(server.RaftAddress, s_patience, cancellation));
        if (trials.FirstOrDefault(t => t.Error.Length == 0) is { } running)
            throw new ServerStartException(
                $"the backup was not restored, because the server at {running.Address} still runs and has newer data; "
                + "let this server join it with --join, stop all old servers, or make a drill at another address");
    }
}

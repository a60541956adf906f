using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Secrets;

/// <summary>
/// Gets the cluster's data key from another server if this one lacks it. It also reports to the other servers whether
/// this one is locked.
/// </summary>
internal sealed class KeyUpkeep(HeldKey held, Identity identity, ReplicatedStore store, Proposals proposals, ILogger logger)
{
    private static readonly TimeSpan s_longestWait = TimeSpan.FromSeconds(1), s_debounce = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_attempt = TimeSpan.FromSeconds(3), s_pauseAfterFailure = TimeSpan.FromSeconds(10);
    private bool _wasLocked;

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var state = store.State;
            try
            {
                if (state.Cluster is { } cluster)
                    await CheckAsync(state, cluster, cancellation);
            }
            catch (Exception e) when (e is RpcException or NotLeaderException or NoRoomException or OutcomeUnknownException && !cancellation.IsCancellationRequested)
            {
                logger.LogDebug(
                    "this server cannot get the key for secrets and configs yet; trying again: {Reason}", e.Message);
            }
            // An error such as a full disk must not stop the other tasks of the server. So getting the key is tried
            // again later.
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
            {
                logger.LogWarning(
                    "this server cannot get the key for secrets and configs yet; trying again: {Reason}", e.Message);
                await Task.Delay(s_pauseAfterFailure, cancellation);
            }
            // Also without a change, another server may now answer, or a user may have typed the unlock key.
            await store.WaitForChangeAsync(state.Revision, Tick.Until(s_longestWait), cancellation);
            if (store.State.Revision != state.Revision)
                await Task.Delay(s_debounce, cancellation);
        }
    }

    private async Task CheckAsync(ClusterState state, Cluster cluster, CancellationToken cancellation)
    {
        held.Follow(cluster);
        LogLocked(KeySteps.IsLocked(cluster, held.Current?.Id));
        switch (KeySteps.Next(state, held.Current?.Id, store.IsLeader))
        {
            case KeyStep.Make:
                logger.LogInformation("the cluster has no key for secrets and configs yet: this server makes one");
                await AnnounceAsync(held.Make(), cancellation);
                break;
            case KeyStep.Announce:
                await AnnounceAsync(held.Current!, cancellation);
                break;
            case KeyStep.Fetch:
                await FetchAsync(cluster, cancellation);
                break;
        }
        await ReportAsync(cluster, cancellation);
    }

    // Proposes this server's key as the cluster's key. If another server has already done this with its own key, the
    // proposal is refused. This server then gets the other key in its next step.
    private Task<ChangeResult> AnnounceAsync(DataKey key, CancellationToken cancellation) =>
        proposals.ProposeAsync(
            new Operation { SetDataKey = new SetDataKey { Id = key.Id } }, "", Actors.Leader, cancellation);

    private async Task FetchAsync(Cluster cluster, CancellationToken cancellation)
    {
        foreach (var server in cluster.Servers.Where(s => s.Id != identity.Current.Id))
        {
            try
            {
                using var channel = new ServerChannel([server.ApiAddress], identity) { Patience = TimeSpan.Zero };
                var answer = await new Model.Membership.MembershipClient(channel).GetDataKeyAsync(new(), deadline: DateTime.UtcNow + s_attempt, cancellationToken: cancellation);
                var key = new DataKey(answer.DataKey.ToByteArray());
                if (cluster.DataKeyId.Length > 0 && key.Id != cluster.DataKeyId)
                    continue;
                held.Take(key);
                held.Follow(cluster);
                logger.LogInformation(
                    "this server can now read secrets and configs: it got the key that encrypts them from {Hostname}",
                    server.Hostname);
                return;
            }
            catch (RpcException e)
            {
                cancellation.ThrowIfCancellationRequested();
                logger.LogDebug("{Hostname} does not give this server the key for secrets and configs: {Reason}",
                    server.Hostname, e.Status.Detail);
            }
        }
    }

    private void LogLocked(bool isLocked)
    {
        if (isLocked && !_wasLocked)
            logger.LogWarning(
                "this server is locked, so it cannot read secrets and configs; run 'orc cluster unlock' and type the "
                + "unlock key. Everything else works");
        else if (_wasLocked && !isLocked)
            logger.LogInformation("this server is unlocked: it reads secrets and configs again");
        _wasLocked = isLocked;
    }

    // Writes to the replicated state whether this server is locked. It is locked if it lacks the cluster's data key.
    // Users see this in `orc cluster info`.
    private async Task ReportAsync(Cluster cluster, CancellationToken cancellation)
    {
        var isLocked = KeySteps.IsLocked(cluster, held.Current?.Id);
        if (cluster.Servers.FirstOrDefault(s => s.Id == identity.Current.Id) is not { } self || self.Locked == isLocked)
            return;
        using var servers = new ServerChannel([.. cluster.Servers.Select(s => s.ApiAddress)], identity) { Patience = s_attempt };
        var report = new ReportLockedRequest { Locked = isLocked };
        await new Model.Membership.MembershipClient(servers).ReportLockedAsync(report, deadline: DateTime.UtcNow + s_attempt, cancellationToken: cancellation);
    }
}

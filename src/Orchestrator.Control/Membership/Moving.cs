using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store;
using Orchestrator.Control.Store.Members;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>Changes the address of a server that is already in the cluster.</summary>
internal static class Moving
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(5), s_attempt = TimeSpan.FromSeconds(30),
        s_patience = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Prepares a change of this server's Raft address, before its store is opened. If it is the cluster's only server,
    /// it changes its own list of Raft members. Otherwise it leaves the cluster and joins it again, with a new copy of
    /// the data.
    /// </summary>
    /// <exception cref="ServerStartException">The address cannot be changed now.</exception>
    public static async Task PrepareAsync(
        ServerDirectory directory, ServerSettings? before, ServerSettings now, ILogger logger,
        CancellationToken cancellation)
    {
        if (before is null || before.RaftAddress == now.RaftAddress || directory.ContinuesAlone)
            return;
        var members = await ReplicatedStore.ReadMembersAsync(directory.Store, cancellation);
        if (members.Count == 2)
            throw new ServerStartException(
                $"the address of this server cannot change from {before.RaftAddress} to {now.RaftAddress} while the "
                + "cluster has two servers, because both are needed for that; start it with the old address, and add a "
                + "third server first");
        // The checks are skipped if this server was restarted during such a change. It may have left the Raft group
        // already, so it must join again in any case.
        if (!ReplicatedStore.GetsNewCopy(directory.Store))
            await CheckMembersAsync(members, before, now, cancellation);
        logger.LogInformation(
            "the address of this server changes from {Before} to {Now}", before.RaftAddress, now.RaftAddress);
        if (members.Count == 1)
            directory.ContinuesAlone = true;
        else
            ReplicatedStore.RequestNewCopy(directory.Store);
    }

    // Requires that all other servers run. This server stops voting when it begins to leave the Raft group. If another
    // server was down, too, there would be no majority, so this server could never leave, and the cluster would accept
    // no changes.
    private static async Task CheckMembersAsync(
        IReadOnlyList<string> members, ServerSettings before, ServerSettings now, CancellationToken cancellation)
    {
        var self = RaftAddress.Format(RaftAddress.Parse(before.RaftAddress));
        // Shortly after a server has joined, its list may still lack itself, and may name a single other server.
        if (!members.Contains(self))
            throw new ServerStartException(
                $"the address of this server cannot change from {before.RaftAddress} to {now.RaftAddress} yet, because "
                + "it has not joined the cluster completely; start it with the old address first");
        var trials = await Task.WhenAll(
            members.Where(m => m != self).Select(m => TcpTrial.TryAsync(m, s_patience, cancellation)));
        if (trials.FirstOrDefault(t => t.Error.Length > 0) is { } missing)
            throw new ServerStartException(
                $"the address of this server cannot change from {before.RaftAddress} to {now.RaftAddress} now, because "
                + $"the server at {missing.Address} does not answer ({missing.Error}), and all others are needed for "
                + "that; start this server with the old address, or start the other one first");
    }

    /// <summary>Corrects the cluster's record of this server if its hostname or its API address has changed.</summary>
    public static async Task KeepRecordAsync(
        ReplicatedStore store, ServerSettings settings, Identity identity, ILogger logger,
        CancellationToken cancellation)
    {
        var self = settings.Member(identity.Current.Id);
        while (true)
        {
            await Task.Delay(s_pause, cancellation);
            var servers = store.State.Cluster?.Servers ?? [];
            if (servers.FirstOrDefault(s => s.Id == self.Id) is { } record && record.RaftAddress == self.RaftAddress
                && !Continuing.IsSame(record, self))
                await TryCorrectAsync(
                    [self.ApiAddress, .. servers.Select(s => s.ApiAddress)], self, identity, logger, cancellation);
        }
    }

    private static async Task TryCorrectAsync(
        IReadOnlyList<string> servers, ServerMember self, Identity identity, ILogger logger,
        CancellationToken cancellation)
    {
        try
        {
            using var channel = new ServerChannel(servers, identity);
            await new Model.Membership.MembershipClient(channel).AddServerAsync(
                new AddServerRequest { Server = self, KnownLevel = FormatLevel.Newest },
                deadline: DateTime.UtcNow + s_attempt, cancellationToken: cancellation);
            logger.LogInformation(
                "the cluster knows this server as {Hostname} at {Address}", self.Hostname, self.ApiAddress);
        }
        catch (RpcException e)
        {
            cancellation.ThrowIfCancellationRequested();
            logger.LogWarning(
                "the cluster does not know the new address of this server yet: {Reason}", e.Status.Detail);
        }
    }
}

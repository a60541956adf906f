using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Upgrading;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>Adds servers to the cluster and removes them, one at a time. Only the leader does this. If a step fails,
/// the same request can be sent again.</summary>
internal sealed class ServerList(ReplicatedStore store, Proposals proposals, Identity identity, ILogger logger)
    : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);
    private readonly SemaphoreSlim _oneAtATime = new(1);

    /// <summary>Adds a server that wants to join, and returns the list of all servers.</summary>
    /// <param name="server">The joining server.</param>
    /// <param name="knownLevel">The highest format level that it supports.</param>
    /// <param name="caller">The caller of the request.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public async Task<IReadOnlyList<ServerMember>> AddAsync(
        ServerMember server, int knownLevel, Caller caller, CancellationToken cancellation)
    {
        await _oneAtATime.WaitAsync(cancellation);
        try
        {
            await store.ReadBarrierAsync(cancellation);
            if (Math.Max(store.State.FormatLevel, ReleaseWindow.OldestLevel) is var needed && knownLevel < needed)
                throw Refusals.Precondition(
                    $"the release of orcd on {server.Hostname} is too old for this cluster (it reads data up to format "
                    + $"level {knownLevel}, and the cluster needs {needed}); install release "
                    + $"{ReleaseWindow.Own} there");
            if (store.State.Cluster!.AbandonedServers.Any(s => s.Id == server.Id))
                throw Refusals.Precondition(Continuing.Refusal(null, store.State.Cluster.Servers[0].ApiAddress));
            await ReplaceAsync(server, caller, cancellation);
            await ForgetUnlistedAsync(server, cancellation);
            if (Others(server).Count >= ReplicatedStore.MembersMax)
                throw Refusals.Precondition(
                    $"this cluster already has {ReplicatedStore.MembersMax} servers, which is the limit; "
                    + "remove one first");
            await ChangeMembersAsync(() => store.AddMemberAsync(server.RaftAddress, cancellation));
            await ProposeAsync(new Operation { PutServer = new PutServer { Server = server } }, caller, cancellation);
            Report(server);
            return [.. store.State.Cluster!.Servers];
        }
        finally
        {
            _oneAtATime.Release();
        }
    }

    /// <summary>Removes a server from the cluster.</summary>
    /// <param name="id">The server's id. An unknown id is ignored, because the server may have been removed by the same
    /// request before.</param>
    /// <param name="caller">The caller of the request.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <param name="revoke">True to revoke the server's certificate, so that it cannot join again.</param>
    public async Task RemoveAsync(string id, Caller caller, CancellationToken cancellation, bool revoke = false)
    {
        await _oneAtATime.WaitAsync(cancellation);
        try
        {
            await store.ReadBarrierAsync(cancellation);
            if (store.State.Cluster!.Servers.FirstOrDefault(s => s.Id == id) is { } server)
                await RemoveAsync(server, caller, cancellation, revoke);
        }
        finally
        {
            _oneAtATime.Release();
        }
    }

    /// <summary>Runs an action while no server can join or leave.</summary>
    public async Task WithoutChangesAsync(Func<Cluster, CancellationToken, Task> work, CancellationToken cancellation)
    {
        await _oneAtATime.WaitAsync(cancellation);
        try
        {
            await store.ReadBarrierAsync(cancellation);
            var cluster = store.State.Cluster!;
            // A server that is still joining may already vote in the Raft group, but is not in the cluster's list yet.
            // The action would leave out this server, so it is not run now.
            if (!store.Members.Except(cluster.Servers.Select(s => s.RaftAddress)).Any())
                await work(cluster, cancellation);
        }
        finally
        {
            _oneAtATime.Release();
        }
    }

    public void Dispose() => _oneAtATime.Dispose();

    private List<ServerMember> Others(ServerMember server) => [.. store.State.Cluster!.Servers.Where(s => s.Id != server.Id)];

    // A server that lost its disk joins again with a new id, but with its old Raft address. Its old record is removed
    // first. The old certificate is revoked, so that a server with the old disk and its outdated data can never vote.
    private async Task ReplaceAsync(ServerMember server, Caller caller, CancellationToken cancellation)
    {
        foreach (var older in Others(server).Where(s => s.RaftAddress == server.RaftAddress))
        {
            if (await IsRunningAsync(older, cancellation))
                throw Refusals.Precondition(
                    $"server {older.Hostname} still runs at {older.ApiAddress}, so {server.Hostname} cannot have the "
                    + "same address; start it with its own address in --advertise");
            await RemoveAsync(older, caller, cancellation, revoke: true);
        }
    }

    // Returns whether a server answers with its own id. Another server may answer at the same address.
    private async Task<bool> IsRunningAsync(ServerMember server, CancellationToken cancellation)
    {
        try
        {
            using var channel = new ServerChannel([server.ApiAddress], identity) { Patience = TimeSpan.Zero };
            var info = await new Model.Membership.MembershipClient(channel).DescribeClusterAsync(
                new GetClusterInfoRequest(), deadline: DateTime.UtcNow + s_patience, cancellationToken: cancellation);
            return info.AnsweredBy == server.Id;
        }
        catch (RpcException)
        {
            cancellation.ThrowIfCancellationRequested();
            return false;
        }
    }

    // Removes servers that began to join but never finished. They are voters without being in the cluster's list. Raft
    // would need their votes for a majority, although they may never answer.
    private async Task ForgetUnlistedAsync(ServerMember joiner, CancellationToken cancellation)
    {
        var listed = store.State.Cluster!.Servers.Select(s => s.RaftAddress).Append(joiner.RaftAddress);
        foreach (var address in store.Members.Except(listed).ToList())
            await ChangeMembersAsync(() => store.RemoveMemberAsync(address, cancellation));
    }

    private async Task RemoveAsync(
        ServerMember server, Caller caller, CancellationToken cancellation, bool revoke = false)
    {
        if (caller.DryRun is null)
            await ChangeMembersAsync(() => store.RemoveMemberAsync(server.RaftAddress, cancellation));
        var removal = new RemoveServer { Id = server.Id, Revoke = revoke };
        await ProposeAsync(new Operation { RemoveServer = removal }, caller, cancellation);
        logger.LogInformation("server {Hostname} ({Id}) at {Address} left", server.Hostname, server.Id, server.RaftAddress);
    }

    private void Report(ServerMember server)
    {
        var count = store.State.Cluster!.Servers.Count;
        logger.LogInformation("server {Hostname} ({Id}) at {Address} joined: {Count} servers", server.Hostname, server.Id, server.RaftAddress, count);
        if (count == 2)
            logger.LogWarning("a cluster of two servers stops accepting changes if one of them fails; add a third");
    }

    private static async Task ChangeMembersAsync(Func<Task> change)
    {
        try
        {
            await change();
        }
        catch (MembershipException e)
        {
            throw Refusals.Unavailable(e.Message);
        }
    }

    private async Task ProposeAsync(Operation operation, Caller caller, CancellationToken cancellation)
    {
        if ((await proposals.ProposeAsync(operation, "", caller.Actor, cancellation)).Refusal is { } refusal)
            throw Refusals.Of(refusal);
    }
}

using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Control.Secrets;

/// <summary>
/// Locks and unlocks the cluster. This runs on the leader. A lock removes the data key, which encrypts secrets, from
/// the disks of all servers. Unlocking puts it back into their memories.
/// </summary>
internal sealed class ClusterLock(HeldKey held, Identity identity, ReplicatedStore store, Proposals proposals)
{
    private static readonly TimeSpan s_attempt = TimeSpan.FromSeconds(3);

    public async Task<LockClusterResponse> LockAsync(LockVerb verb, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var cluster = store.State.Cluster!;
        if (Refusal(verb, !cluster.LockedKey.IsEmpty) is { } refusal)
            throw Refusals.Precondition(refusal);
        var key = held.For(cluster);
        if (verb == LockVerb.LockOff)
        {
            ulong revision = 0;
            await held.WhileOnDiskAsync(async () => revision = await ProposeAsync(cluster, [], caller, cancellation));
            return new LockClusterResponse { Missed = { await FollowersMissedAsync(cluster, revision, cancellation) } };
        }
        var unlockKey = UnlockKey.Create();
        var locked = await ProposeAsync(cluster, unlockKey.Lock(key), caller, cancellation);
        return new LockClusterResponse { UnlockKey = unlockKey.ToString(), Missed = { await FollowersMissedAsync(cluster, locked, cancellation) } };
    }

    public async Task<UnlockClusterResponse> UnlockAsync(string typed, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var cluster = store.State.Cluster!;
        if (cluster.LockedKey.IsEmpty)
            throw Refusals.Precondition("the cluster is not locked, so there is nothing to unlock");
        if (!UnlockKey.TryParse(typed, out var unlockKey))
            throw Refusals.Invalid(
                "this is not an unlock key: expected ORC-1-unlock-... as 'orc cluster lock' showed it");
        var key = unlockKey.Unlock(cluster.LockedKey.Span) ?? throw Refusals.Invalid("this is not the unlock key of this cluster, or it was replaced since (--rotate)");
        held.Take(key);
        var response = new UnlockClusterResponse();
        foreach (var (server, failure) in await SendKeyAsync(cluster, key, cancellation))
            (failure is null ? response.Unlocked : response.Missed).Add(failure is null ? server.Hostname : $"{server.Hostname}: {failure}");
        return response;
    }

    public Task<(ServerMember Server, string? Failure)[]> SendKeyAsync(
        Cluster cluster, DataKey key, CancellationToken cancellation)
    {
        var request = new PutDataKeyRequest { DataKey = UnsafeByteOperations.UnsafeWrap(key.ToBytes()) };
        return AskOthersAsync(
            cluster, (client, options) => client.PutDataKeyAsync(request, options).ResponseAsync, cancellation);
    }

    internal static string? Refusal(LockVerb verb, bool isLocked) => (verb, isLocked) switch
    {
        (LockVerb.LockOn, true) => "the cluster is locked already; 'orc cluster lock --rotate' replaces the unlock key, also a lost one, while a server is unlocked",
        (LockVerb.LockOff or LockVerb.LockRotate, false) => "the cluster is not locked: 'orc cluster lock' locks it",
        _ => null,
    };

    /// <summary>
    /// Writes the new lock to the replicated state. The lock is the cluster's data key, encrypted with the unlock key.
    /// It is empty if the cluster is no longer to be locked.
    /// </summary>
    /// <returns>The revision of the state with the lock.</returns>
    private async Task<ulong> ProposeAsync(
        Cluster cluster, byte[] locked, Caller caller, CancellationToken cancellation)
    {
        var change = new LockDataKey { LockedKey = UnsafeByteOperations.UnsafeWrap(locked), InsteadOf = cluster.LockedKey };
        change.KeyId = cluster.DataKeyId;
        var result = await proposals.ProposeAsync(
            new Operation { LockDataKey = change }, "", caller.Actor, cancellation);
        return result.Refusal is null ? result.Revision : throw Refusals.Of(result.Refusal);
    }

    /// <summary>
    /// Waits until every server has removed the data key from its disk. A server that restarts before that would still
    /// find the key, and start unlocked.
    /// </summary>
    /// <returns>The servers that have not confirmed the removal, with the reasons.</returns>
    public async Task<IEnumerable<string>> FollowersMissedAsync(
        Cluster cluster, ulong revision, CancellationToken cancellation)
    {
        held.Follow(store.State.Cluster!);
        var request = new FollowLockRequest { Revision = revision };
        var answers = await AskOthersAsync(cluster, (client, options) => client.FollowLockAsync(request, options).ResponseAsync, cancellation);
        return answers.Where(a => a.Failure is not null).Select(a => $"{a.Server.Hostname}: {a.Failure}");
    }

    private Task<(ServerMember Server, string? Failure)[]> AskOthersAsync(
        Cluster cluster, Func<Model.Membership.MembershipClient, CallOptions, Task> ask, CancellationToken cancellation) =>
        Task.WhenAll(cluster.Servers.Select(s => AskAsync(s, ask, cancellation)));

    private async Task<(ServerMember Server, string? Failure)> AskAsync(
        ServerMember server, Func<Model.Membership.MembershipClient, CallOptions, Task> ask, CancellationToken cancellation)
    {
        if (server.Id == identity.Current.Id)
            return (server, null);
        try
        {
            using var channel = new ServerChannel([server.ApiAddress], identity) { Patience = TimeSpan.Zero };
            await ask(new(channel), new CallOptions(deadline: DateTime.UtcNow + s_attempt, cancellationToken: cancellation));
            return (server, null);
        }
        catch (RpcException e)
        {
            cancellation.ThrowIfCancellationRequested();
            return (server, CallFailures.Describe(e));
        }
    }
}

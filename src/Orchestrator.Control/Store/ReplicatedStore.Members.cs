using System.Diagnostics;
using System.Net;
using DotNext.Net.Cluster.Consensus.Raft;
using Orchestrator.Control.Store.Members;
using Orchestrator.Control.Store.Peers;
using Orchestrator.Execution;

namespace Orchestrator.Control.Store;

/// <summary>Adds servers to the Raft group as voters, and removes them, one at a time.</summary>
public sealed partial class ReplicatedStore
{
    /// <summary>Groups with more voters are not tested, so they are refused.</summary>
    public const int MembersMax = 5;

    private static readonly TimeSpan s_catchUpTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_catchUpPause = TimeSpan.FromMilliseconds(200);
    private readonly SemaphoreSlim _changingMembers = new(1);

    /// <summary>The sorted Raft addresses of the voters.</summary>
    public IReadOnlyList<string> Members => _node?.Members ?? [];

    /// <summary>Reads the Raft addresses of all members from the directory of a store that is not open.</summary>
    public static async Task<IReadOnlyList<string>> ReadMembersAsync(string directory, CancellationToken cancellation)
    {
        var path = Path.Combine(directory, "members");
        if (!File.Exists(path))
            return [];
        using var file = await MemberFile.OpenAsync(path, null, cancellation).ConfigureAwait(false);
        return [.. file.Members.Select(RaftAddress.Format).Order(StringComparer.Ordinal)];
    }

    /// <summary>
    /// Makes the server leave the Raft group at its next start, and join it again with a new copy of the data. A server
    /// changes its address in this way.
    /// </summary>
    public static void RequestNewCopy(string directory)
    {
        if (!GetsNewCopy(directory))
            new DivergedData(directory).Mark(isWhole: true);
    }

    /// <summary>Returns whether the server has begun to replace its data with a copy from the other servers.</summary>
    public static bool GetsNewCopy(string directory) => new DivergedData(directory).IsMarked;

    /// <summary>
    /// Makes another server a voter. That server must already listen on its Raft port, and have an empty store. The
    /// call may be repeated.
    /// </summary>
    /// <exception cref="NotLeaderException">This server does not lead.</exception>
    /// <exception cref="OutcomeUnknownException">The leadership ended meanwhile. The caller must ask the new
    /// leader.</exception>
    /// <exception cref="MembershipException">The server cannot be reached or does not catch up, or there are already
    /// <see cref="MembersMax"/> voters.</exception>
    public Task AddMemberAsync(string raftAddress, CancellationToken cancellation) =>
        ChangeMembersAsync((node, limit) => AddAsync(node, RaftAddress.Parse(raftAddress), limit), cancellation);

    /// <summary>Removes a voter. That server gets no message and need not run. The call may be repeated.</summary>
    /// <inheritdoc cref="AddMemberAsync"/>
    public Task RemoveMemberAsync(string raftAddress, CancellationToken cancellation) =>
        ChangeMembersAsync((node, limit) => RemoveAsync(node, RaftAddress.Parse(raftAddress), limit), cancellation);

    private async Task ChangeMembersAsync(
        Func<RaftNode, CancellationToken, Task> change, CancellationToken cancellation)
    {
        await _changingMembers.WaitAsync(cancellation).ConfigureAwait(false);
        // DotNext waits for its entries without a limit, and a change that hangs would block all later ones.
        using var limit = new TimeLimit(_options.MembershipTimeout, cancellation);
        try
        {
            await change(IsLeader && _node is { } node ? node : throw NotLeader(), limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (limit.IsExpired)
        {
            throw new MembershipException(
                $"the change of servers did not end within {_options.MembershipTimeout.TotalSeconds} s; check the "
                + "servers with `orc cluster info`, and try again", e);
        }
        catch (Exception e) when (IsLossOfLeadership(e) && !cancellation.IsCancellationRequested)
        {
            throw new OutcomeUnknownException("leadership was lost while the members were changed", e);
        }
        catch (RaftCluster<Peer>.ConcurrentMembershipModificationException e)
        {
            throw new MembershipException("another server is being added or removed; try again later", e);
        }
        finally
        {
            _changingMembers.Release();
        }
    }

    private async Task AddAsync(RaftNode node, EndPoint member, CancellationToken cancellation)
    {
        var address = RaftAddress.Format(member);
        if (node.Members.Contains(address))
            return;
        if (node.Members.Count >= MembersMax)
            throw new MembershipException($"{address} cannot be added: there are {MembersMax} servers already, and more are not supported");
        await CoverBySnapshotAsync(node, cancellation).ConfigureAwait(false);
        var began = Stopwatch.GetTimestamp();
        while (!await node.AddMemberAsync(member, cancellation).ConfigureAwait(false))
        {
            if (Stopwatch.GetElapsedTime(began) > s_catchUpTimeout)
                throw new MembershipException(
                    $"the server {address} was not added, because it cannot be reached or is too slow to copy the "
                    + "cluster's data");
            await Task.Delay(s_catchUpPause, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Writes a snapshot before a server joins, so that the new server gets the list of members from it. From log
    /// entries alone, it would know the members only after its own addition is committed, and vote for nobody until
    /// then. If the leader failed at that moment, no new leader could be elected.
    /// </summary>
    private async Task CoverBySnapshotAsync(RaftNode node, CancellationToken cancellation)
    {
        // A joining server is accepted only after it has received an entry of the leader's present term. If the leader
        // has no followers, its log may not have such an entry yet. So write one now, with a digest of the state.
        await ProposeAsync(DigestOf(State), cancellation).ConfigureAwait(false);
        await node.Machine.TakeSnapshotAsync(cancellation).ConfigureAwait(false);
    }

    private static async Task<bool> TryRemoveAsync(RaftNode node, EndPoint member, CancellationToken cancellation)
    {
        try
        {
            return await node.RemoveMemberAsync(member, cancellation).ConfigureAwait(false);
        }
        // A leader that removes itself steps down while it applies that entry, which can end its own wait for it.
        catch (Exception e) when (IsLossOfLeadership(e) && !node.Members.Contains(RaftAddress.Format(member)))
        {
            return true;
        }
    }

    private static async Task RemoveAsync(RaftNode node, EndPoint member, CancellationToken cancellation)
    {
        var address = RaftAddress.Format(member);
        if (!node.Members.Contains(address))
            return;
        if (node.Members.Count == 1)
            throw new MembershipException($"{address} cannot be removed: it is the only server");
        // Try the removal several times. DotNext updates its own list of members a moment late, so it may refuse the
        // removal at first.
        var began = Stopwatch.GetTimestamp();
        while (!await TryRemoveAsync(node, member, cancellation).ConfigureAwait(false))
        {
            if (Stopwatch.GetElapsedTime(began) > s_catchUpTimeout)
                throw new MembershipException($"{address} was not removed");
            await Task.Delay(s_catchUpPause, cancellation).ConfigureAwait(false);
        }
    }
}

using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>
/// Keeps replicas away from one copy of a volume while its files are copied. This ends when the object is disposed.
/// If this leader fails, the next one allows the use of the copy again.
/// </summary>
internal sealed class VolumeHold : IAsyncDisposable
{
    /// <summary>
    /// How long a node may need to stop its containers, in addition to their grace periods. The second value is for a
    /// lost node. It is short, because no containers are stopped there, and only records change.
    /// </summary>
    private static readonly TimeSpan s_margin = TimeSpan.FromSeconds(30), s_loss = TimeSpan.FromSeconds(5);

    private readonly VolumeProposals _proposals;
    private readonly string _volume, _nodeId;
    private bool _released;

    private VolumeHold(VolumeProposals proposals, string volume, string nodeId) => (_proposals, _volume, _nodeId) = (proposals, volume, nodeId);

    public string Volume => _volume;

    /// <summary>
    /// Returns the operations by which a new leader unblocks all copies of volumes. The transfers for which they were
    /// blocked ended with the last leader.
    /// </summary>
    public static IReadOnlyList<Operation> All(ClusterState state) =>
    [
        .. from volume in state.Volumes.Values
           from copy in volume.Copies
           where copy.Held.Length > 0
           select new Operation { ReleaseVolume = new ReleaseVolume { Name = volume.Name, NodeId = copy.NodeId } },
        .. from hold in state.Cluster?.SharedHolds ?? []
           select new Operation { ReleaseVolume = new ReleaseVolume { Name = hold.Name } },
    ];

    /// <summary>
    /// Keeps replicas away from the volume's copy on a node, and returns when no replica uses it any more. Waiting
    /// replicas show <paramref name="reason"/>, for example "is being moved to worker-3". With <paramref name="stop"/>,
    /// the replicas that use the copy are stopped. Otherwise the method fails if there are any.
    /// </summary>
    /// <exception cref="Grpc.Core.RpcException">The copy is still in use. Nothing was changed.</exception>
    public static async Task<VolumeHold> TakeAsync(
        VolumeProposals proposals, ReplicatedStore store, string volume, Node node, string reason, bool stop, CancellationToken cancellation)
    {
        if (node.Status != NodeStatus.NodeReady)
            await AwaitUnusedAsync(store, volume, node, s_loss, cancellation);
        var patience = LongestWait(store.State, volume, node.Id);
        await proposals.ProposeAsync(Describe(store.State, volume, node, reason, stop));
        var hold = new VolumeHold(proposals, volume, node.Id);
        try
        {
            await AwaitUnusedAsync(store, volume, node, patience, cancellation);
            return hold;
        }
        catch
        {
            await hold.DisposeAsync();
            throw;
        }
    }

    /// <summary>Keeps other nodes from mounting a shared device while this one has mounted it for a copy.</summary>
    public static async Task<VolumeHold> KeepOnAsync(VolumeProposals proposals, string volume, Node node, string reason)
    {
        var hold = new HoldVolume
        {
            Name = volume, NodeId = node.Id, Reason = reason, IsShared = true, SparesNode = true,
        };
        await proposals.ProposeAsync(new Operation { HoldVolume = hold });
        return new VolumeHold(proposals, volume, node.Id);
    }

    public static Operation Describe(ClusterState state, string volume, Node node, string reason, bool stop) =>
        new Operation
        {
            HoldVolume = new HoldVolume
            {
                Name = volume, NodeId = node.Id, Reason = reason, Stop = stop,
                IsShared = SharedData.IsSeenBy(state, volume, node.Id),
            },
        };

    /// <summary>Returns the replicas that a hold of the node's files concerns.</summary>
    public static IEnumerable<Replica> UsersOf(ClusterState state, string volume, string nodeId) =>
        SharedData.IsSeenBy(state, volume, nodeId) ? SharedData.UsersOf(state, volume)
            : VolumeNames.Users(state, nodeId, volume);

    /// <summary>Returns the longest time that the replicas that use the copy may need to stop.</summary>
    public static TimeSpan LongestWait(ClusterState state, string volume, string nodeId) =>
        s_margin + TimeSpan.FromMilliseconds(UsersOf(state, volume, nodeId)
            .Select(r => state.DrainMsOf(r) + StableIdentity.GraceMs(r.Spec)).DefaultIfEmpty().Max());

    private static async Task AwaitUnusedAsync(ReplicatedStore store, string volume, Node node, TimeSpan patience, CancellationToken cancellation)
    {
        using var limit = new TimeLimit(patience, cancellation);
        var state = store.State;
        try
        {
            while (UsersOf(state, volume, node.Id).Any())
                state = await store.WaitForRevisionAfterAsync(state.Revision, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw Refusals.Precondition(StillUsed(state, volume, node, patience));
        }
    }

    private static string StillUsed(ClusterState state, string volume, Node node, TimeSpan patience)
    {
        var users = string.Join(", ", UsersOf(state, volume, node.Id)
            .Select(r => FormattableString.Invariant($"{r.Stack}/{r.Service}.{r.Slot}")));
        return state.Nodes.GetValueOrDefault(node.Id)?.Status == NodeStatus.NodeReady
            ? $"volume {volume}: {users} did not stop on {node.Hostname} within {patience.TotalSeconds:0} s, so "
                + "nothing was changed; try again"
            : $"volume {volume}: {users} may still run on {node.Hostname}, which does not answer. If that machine is "
                + $"off, remove it from the cluster with `orc node rm --force {node.Hostname}`";
    }

    public async ValueTask DisposeAsync()
    {
        if (_released)
            return;
        _released = true;
        try
        {
            await _proposals.ProposeAsync(new Operation { ReleaseVolume = new ReleaseVolume { Name = _volume, NodeId = _nodeId } });
        }
        catch (Exception e) when (e is NotLeaderException or OperationCanceledException or Grpc.Core.RpcException)
        {
            // If this fails, no replica can use the copy for now. The next leader will allow its use again.
        }
    }
}

/// <summary>
/// Proposes changes for a client that waits for a transfer, as long as this server is the leader. Each change is
/// applied only once, even if it is sent several times. A proposed change cannot be cancelled, so its result is always
/// awaited.
/// </summary>
internal sealed class VolumeProposals(Proposals proposals, LeaderWork work, Actor actor)
{
    public Consent Consent { private get; init; } = Consent.None;

    /// <summary>The result of the last change.</summary>
    public PassedChange? Last { get; private set; }

    /// <exception cref="Grpc.Core.RpcException">The change was refused.</exception>
    public async Task ProposeAsync(params IReadOnlyList<Operation> operations)
    {
        var requestId = Guid.NewGuid().ToString("N");
        while (true)
        {
            try
            {
                var change = new Change { RequestId = requestId, Term = work.Term, Operations = { operations } };
                Last = await proposals.PassAsync(change, actor, Consent, work.Lost);
                if (Last.Result.Refusal is { } refusal)
                    throw Refusals.Of(refusal);
                return;
            }
            catch (OutcomeUnknownException)
            {
                work.Lost.ThrowIfCancellationRequested();
            }
        }
    }
}

using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Volumes;

/// <summary>Lists and removes the snapshots of a volume. Its owner, its standby and former ones may have some.
/// </summary>
internal sealed class SnapshotCatalog(ReplicatedStore store, Leader leader)
{
    private const int SnapshotsMost = 2000;

    // Older snapshots belong to a removed volume of the same name. The margin is for the clocks of the nodes.
    private const long ClockMarginMs = 600_000;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    public async Task<VolumeHistory> ListAsync(VolumeHistoryRequest request, CancellationToken cancellation) =>
        Show(await FindAsync(request.Name, cancellation));

    public async Task<VolumeHistory> RemoveAsync(
        VolumeHistoryRequest request, Caller caller, CancellationToken cancellation)
    {
        var found = (await FindAsync(request.Name, cancellation)).FindAll(f => f.Snapshot.Name == request.Snapshot);
        if (found.Count == 0)
            throw Refusals.NotFound($"volume {request.Name} has no snapshot '{request.Snapshot}' on a connected node");
        var (streams, name) = (new VolumeStreams((await leader.CurrentAsync(cancellation)).Streams), request.Name);
        foreach (var (node, snapshot) in found)
        {
            var volume = VolumeLookup.NameOf(store.State, name);
            if (caller.DryRun is { } dryRun)
                dryRun.AddRemoval("snapshot", snapshot.Name, $"of volume {volume} on {node.Hostname}");
            else
                await streams.AskAsync(node, Removal(volume, snapshot.Name), cancellation);
        }
        return Show(found);
    }

    /// <summary>Returns the snapshots with their nodes, the oldest first.</summary>
    public async Task<List<(Node Node, KeptSnapshot Snapshot)>> FindAsync(string name, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        var volume = VolumeLookup.Volume(store.State, name);
        var sinceMs = volume.Copies.Min(copy => copy.CreatedMs) - ClockMarginMs;
        var lists = await Task.WhenAll(Holders(store.State, work, volume.Name).Select(async node =>
            (await AskAsync(work, node, volume.Name, cancellation)).Select(snapshot => (node, snapshot))));
        return [.. lists.SelectMany(list => list).Where(f => f.snapshot.AtMs >= sinceMs).OrderBy(f => f.snapshot.AtMs)];
    }

    public static VolumeCall Removal(string volume, string snapshot) =>
        new() { Name = volume, Verb = VolumeVerb.VolumeRemoveSnapshot, Snapshot = snapshot };

    public static IEnumerable<Node> Holders(ClusterState state, LeaderWork work, string volume)
    {
        var facts = work.Sessions.Standbys();
        return state.Nodes.Values.Where(n => n.Status == NodeStatus.NodeReady && facts.On(n.Id, volume) is not null);
    }

    public static async Task<IEnumerable<KeptSnapshot>> AskAsync(
        LeaderWork work, Node node, string volume, CancellationToken cancellation)
    {
        using var limit = new TimeLimit(s_patience, cancellation);
        try
        {
            var call = new VolumeCall { Name = volume, Verb = VolumeVerb.VolumeListSnapshots };
            var answer = await new VolumeStreams(work.Streams).AskAsync(node, call, limit.Token);
            return answer.History?.Snapshots.TakeLast(SnapshotsMost) ?? [];
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw Refusals.Precondition($"node {node.Hostname} does not list its snapshots within {limit}; try again");
        }
    }

    private static VolumeHistory Show(IEnumerable<(Node Node, KeptSnapshot Snapshot)> found) => new()
    {
        Snapshots =
        {
            found.GroupBy(f => f.Snapshot.Name).Select(same => new KeptSnapshot(same.First().Snapshot)
            {
                Hostnames = { same.Select(f => f.Node.Hostname).Order(StringComparer.Ordinal) },
            }),
        },
    };
}

using Grpc.Core;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Volumes;

/// <summary>Moves the snapshots of a volume that is being removed to the trash. They cannot stay under its name,
/// because the next volume of that name would get them.</summary>
internal sealed class SnapshotTrash(LeaderWork work, string volume)
{
    private readonly VolumeStreams _streams = new VolumeStreams(work.Streams);
    private readonly HashSet<string> _kept = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _counts = [];
    private readonly List<Node> _done = [];

    /// <summary>Returns how many snapshots have gone to the trash of a node.</summary>
    public int CountOn(string nodeId) => _counts.GetValueOrDefault(nodeId);

    /// <summary>Puts each snapshot into the trash of one node that has it, and deletes nothing.</summary>
    public async Task KeepAsync(ClusterState state, CancellationToken cancellation)
    {
        foreach (var node in SnapshotCatalog.Holders(state, work, volume).OrderBy(n => n.Id, StringComparer.Ordinal))
            if (await TryKeepAsync(node, cancellation))
                _done.Add(node);
    }

    /// <summary>Deletes the snapshots of the nodes whose whole history is in a trash. The others keep theirs for some
    /// days.</summary>
    public Task DeleteKeptAsync() =>
        Task.WhenAll(_done.Select(node => _streams.TryAskAsync(node, SnapshotCatalog.Removal(volume, ""))));

    // A full pool must not stop the removal that would free it.
    private async Task<bool> TryKeepAsync(Node node, CancellationToken cancellation)
    {
        try
        {
            var snapshots = await SnapshotCatalog.AskAsync(work, node, volume, cancellation);
            foreach (var name in snapshots.Select(snapshot => snapshot.Name).Except(_kept).ToList())
            {
                var call = new VolumeCall { Name = volume, Verb = VolumeVerb.VolumeKeepSnapshot, Snapshot = name };
                if (await _streams.TryAskAsync(node, call) is not null)
                    continue;
                _kept.Add(name);
                _counts[node.Id] = CountOn(node.Id) + 1;
            }
            return snapshots.All(snapshot => _kept.Contains(snapshot.Name));
        }
        catch (RpcException)
        {
            return false;
        }
    }
}

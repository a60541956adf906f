using Orchestrator.Model;
using Orchestrator.Model.Images;

namespace Orchestrator.Control.Dispatching;

/// <summary>
/// Tracks which nodes receive a blob (a file of an image) now, or have received it lately. The class is thread-safe.
/// </summary>
internal sealed class BlobTransfers(TimeProvider time)
{
    // Nodes report an image only when it is complete. Until then, other nodes find its complete blobs by this class,
    // which remembers them for an hour.
    private const int LifeMs = 3_600_000, BlobsMost = 10_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, List<BlobTransfer>> _byBlob = new(StringComparer.Ordinal);
    private long _number;

    /// <summary>Chooses the sources of a blob for a node, and notes that the node receives it.</summary>
    /// <param name="blob">The digest of the blob.</param>
    /// <param name="nodeId">The node.</param>
    /// <param name="request">The node's request.</param>
    /// <param name="choose">Returns the nodes from which the node can read the blob, with the best one first.</param>
    public IReadOnlyList<string> Begin(
        string blob, string nodeId, FindBlobRequest request,
        Func<IReadOnlyCollection<BlobTransfer>, IReadOnlyList<string>> choose)
    {
        var nowMs = (long)time.GetElapsedTime(0).TotalMilliseconds;
        lock (_lock)
        {
            var transfers = ListOf(blob, nowMs);
            var chosen = choose(transfers);
            var number = transfers.Find(t => t.NodeId == nodeId)?.Number ?? ++_number;
            transfers.RemoveAll(t => t.NodeId == nodeId);
            // Do not track a node that sets `CopiesOnly`, because it does not serve the blob to other nodes while it
            // receives it.
            if (!request.CopiesOnly)
            {
                var source = chosen.Count == 0 ? null : chosen[0];
                transfers.Add(new BlobTransfer(nodeId, number, request.Image, source, nowMs));
            }
            return chosen;
        }
    }

    public void End(string blob, string nodeId, bool isComplete)
    {
        lock (_lock)
        {
            if (!_byBlob.TryGetValue(blob, out var transfers)
                || transfers.FindIndex(t => t.NodeId == nodeId) is not (>= 0 and var index))
                return;
            if (isComplete)
                transfers[index] = transfers[index] with { IsComplete = true };
            else
                transfers.RemoveAt(index);
        }
    }

    public void Forget(string nodeId)
    {
        lock (_lock)
            foreach (var transfers in _byBlob.Values)
                transfers.RemoveAll(t => t.NodeId == nodeId);
    }

    private List<BlobTransfer> ListOf(string blob, long nowMs)
    {
        if (_byBlob.TryGetValue(blob, out var transfers))
        {
            transfers.RemoveAll(t => nowMs - t.StartedMs > LifeMs);
            return transfers;
        }
        if (_byBlob.Count >= BlobsMost)
            foreach (var (old, _) in _byBlob.Where(b => b.Value.All(t => t.IsComplete)).ToList())
                _byBlob.Remove(old);
        // If too many blobs are being transferred, this one is not tracked, and each node downloads it separately.
        return _byBlob.Count >= BlobsMost ? [] : _byBlob[blob] = [];
    }
}

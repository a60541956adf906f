using System.Collections.Concurrent;
using System.Collections.Immutable;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.State;
using Orchestrator.Oci.Sharing;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Control.Dispatching;

/// <summary>
/// Stores which images the connected nodes have, and chooses from where each node gets a blob (a file of an image). All
/// of this is only in the leader's memory. A new leader learns the images from the agents' first reports.
/// </summary>
internal sealed class SharedImages(Func<ClusterState> state, TimeProvider time)
{
    private const int TriedMost = 3;

    private static readonly TimeSpan s_ticketLife = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<string, SharingNode> _nodes = new(StringComparer.Ordinal);
    private readonly BlobTransfers _transfers = new(time);

    /// <summary>The images of the connected nodes by node id.</summary>
    public IReadOnlyDictionary<string, SharingNode> Nodes => _nodes;

    /// <summary>Updates the images of a node by its report.</summary>
    public void Put(string nodeId, ImageReport report) =>
        _nodes[nodeId] = _nodes.GetValueOrDefault(nodeId, SharingNode.Empty).After(report, NowMs);

    /// <summary>Forgets a node whose session has ended.</summary>
    public void Forget(string nodeId)
    {
        _nodes.TryRemove(nodeId, out _);
        _transfers.Forget(nodeId);
    }

    /// <summary>Returns the nodes from which a node may read a blob.</summary>
    public FindBlobResponse Find(string nodeId, FindBlobRequest request, Digest blob)
    {
        var (digest, isUsed) = (blob.ToString(), ImageRights.IsUsed(state(), request.Image));
        // Content of the cluster's registry needs no further check, because every node may read it.
        var copies = ContentHolders.Of(state().Registry, digest);
        var chosen = _transfers.Begin(digest, nodeId, request, transfers =>
        {
            if (copies.Count == 0
                && (!isUsed || !ImageRights.BelongsTo(nodeId, request.Image, digest, _nodes, transfers)))
                return [];
            var sharing = transfers.Where(t => t.NodeId == nodeId || IsOpen(t.NodeId)).ToList();
            var holders = _nodes.Where(n => n.Value.Port is not null)
                .Where(n => n.Value.HasBlob(digest) || copies.Contains(n.Key)).Select(n => n.Key);
            return BlobSources.Choose(nodeId, holders, sharing, request.FailedNodeIds, request.ForChanges);
        });
        var peers = chosen.Select(p => PeerOf(p, nodeId, blob, copies)).OfType<BlobPeer>();
        return new FindBlobResponse { Peers = { peers } };
    }

    /// <summary>Returns the way of a standby to the owner. The ticket stays the same for half of its life, so that
    /// the standby gets no new orders in between.</summary>
    public BlobPeer? TunnelTo(string ownerId, string standbyId) => PeerOf(
        ownerId, standbyId, PeerPaths.TunnelDigest, ImmutableHashSet<string>.Empty,
        (long)s_ticketLife.TotalMilliseconds / 2);

    /// <summary>Notes the end of a copy or download.</summary>
    public void End(string nodeId, ReportBlobRequest report) => _transfers.End(report.Digest, nodeId, report.Has);

    /// <summary>Returns the address at which a node shares its images, or null if it shares none.</summary>
    public string? AddressOf(string nodeId) =>
        _nodes.GetValueOrDefault(nodeId)?.Port is { } port
        && state() is var now && now.Nodes.GetValueOrDefault(nodeId) is { } node
        && WorkerPaths.AddressForCopies(now, node) is { Length: > 0 } address
            ? $"{address}:{port.Port}" : null;

    /// <summary>
    /// Returns the addresses of a few other nodes, which this node tests for <c>orc doctor</c>. These are the next ones
    /// in the order of ids, so each node is tested by some others, and not by all.
    /// </summary>
    public IEnumerable<string> AddressesAfter(string nodeId)
    {
        var others = _nodes.Keys.Where(n => n != nodeId).Order(StringComparer.Ordinal).ToList();
        return others.Where(n => string.CompareOrdinal(n, nodeId) > 0).Concat(others)
            .Select(AddressOf).OfType<string>().Distinct().Take(TriedMost);
    }

    private long NowMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

    private bool IsOpen(string nodeId) => _nodes.GetValueOrDefault(nodeId)?.Port is not null;

    private BlobPeer? PeerOf(string peerId, string readerId, Digest blob, IReadOnlySet<string> copies, long stepMs = 1)
    {
        if (_nodes.GetValueOrDefault(peerId) is not { Port: { } port } peer || AddressOf(peerId) is not { } address)
            return null;
        // A ticket allows a node to read the blob from the peer. The peer checks the time of expiry by its own clock,
        // so that clock is used here.
        var expiresMs = port.ClockMs + NowMs - peer.ReportedMs + (long)s_ticketLife.TotalMilliseconds;
        return new BlobPeer
        {
            NodeId = peerId,
            Address = address,
            PublicKeyHash = port.PublicKeyHash,
            Ticket = BlobTicket.Make(port.TicketKey.Span, readerId, blob, expiresMs / stepMs * stepMs),
            Arriving = !peer.HasBlob(blob.ToString()) && !copies.Contains(peerId),
        };
    }
}

using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Chunks;
using Orchestrator.Oci.Content;
using Orchestrator.Oci.Registry;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Agent.Images;

/// <summary>Copies blobs from other nodes of the cluster. The leader says which nodes have a blob, and which node
/// downloads it from a registry if none has it.</summary>
/// <param name="leader">The leader.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Receives failures.</param>
/// <param name="chunks">Returns the chunks that this machine has, or null while its store is not open.</param>
internal sealed class PeerBlobs(
    ImageSharing.ImageSharingClient leader, TimeProvider time, ILogger logger, Func<ChunkLists?> chunks)
{
    private const int RoundsMax = 5;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5), s_pause = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_listPatience = TimeSpan.FromSeconds(10);

    private long _asksAgainMs;

    /// <summary>Copies a blob from any node that has it. The method can be passed as a <see
    /// cref="BlobSource"/>.</summary>
    /// <exception cref="IOException">No node sent the blob.</exception>
    public async Task FetchAsync(
        Descriptor blob, Stream destination, IProgress<long> progress, CancellationToken cancellation)
    {
        using var copy = new PeerCopy(blob, destination, progress, time);
        var request = new FindBlobRequest { Digest = blob.Digest.ToString(), CopiesOnly = true };
        if (!await TryCopyAsync(blob, copy, request, cancellation))
            throw new IOException($"no other node can send blob {blob.Digest} now");
    }

    /// <summary>Copies a blob of an image from another node, or downloads it if no node has it. Other nodes can copy it
    /// from this node before it is complete.</summary>
    /// <param name="image">The digest by which the image was requested.</param>
    /// <param name="blob">The blob. Its size is negative if it is not known.</param>
    /// <param name="destination">A seekable stream.</param>
    /// <param name="progress">Gets the number of received bytes.</param>
    /// <param name="download">Downloads the blob from a registry.</param>
    /// <param name="cancellation">Stops the copy.</param>
    public async Task GetAsync(
        Digest image, Descriptor blob, Stream destination, IProgress<long> progress, BlobSource download,
        CancellationToken cancellation)
    {
        var request = new FindBlobRequest { Digest = blob.Digest.ToString(), Image = image.ToString() };
        if (blob.Size < 0 && await TryDocumentAsync(request, blob.Digest, destination, cancellation))
            return;
        var has = false;
        try
        {
            using var copy = new PeerCopy(blob, destination, progress, time);
            if (!await TryCopyAsync(blob, copy, request, cancellation))
            {
                // Usually, start from the beginning. But an ArrivingBlobStream keeps its content, because other nodes
                // may already read it, and the download continues there.
                if (destination is not ArrivingBlobStream)
                    copy.StartOver();
                await download(blob, destination, progress, cancellation);
            }
            has = true;
        }
        catch (RegistryException e)
        {
            throw e.After("no other node sends it now");
        }
        finally
        {
            ReportAsync(request.Digest, has).Detach();
        }
    }

    /// <summary>Gets a manifest from the leader, because its registry may count a download as a pull.</summary>
    private async Task<bool> TryDocumentAsync(
        FindBlobRequest request, Digest digest, Stream destination, CancellationToken cancellation)
    {
        var asked = request.Clone();
        asked.ForDocument = true;
        var document = (await AskAsync(asked, cancellation)).Document.ToByteArray();
        if (document.Length == 0 || digest.Again(document) != digest)
            return false;
        await destination.WriteAsync(document, cancellation);
        return true;
    }

    private async Task<bool> TryCopyAsync(
        Descriptor blob, PeerCopy copy, FindBlobRequest request, CancellationToken cancellation)
    {
        if (copy.MayHaveParts && await TryChangesAsync(blob, copy, request, cancellation))
            return true;
        for (var failures = 0; failures < RoundsMax;)
        {
            var before = copy.Received;
            var peers = await FindAsync(request, cancellation);
            if (peers.Count == 0)
                return false;
            if (await TryCopyAsync(copy, peers, request, cancellation))
                return true;
            failures = copy.Received > before ? 0 : failures + 1;
        }
        return false;
    }

    private async Task<bool> TryCopyAsync(
        PeerCopy copy, IReadOnlyList<BlobPeer> peers, FindBlobRequest request, CancellationToken cancellation)
    {
        var complete = peers.Where(p => !p.Arriving).ToList();
        if (complete.Count > 1 && copy.MayHaveParts)
            return Note(request, await copy.TryTogetherAsync(complete, null, cancellation));
        foreach (var peer in peers)
        {
            if (await copy.TryContinueAsync(peer, cancellation) is not { } failure)
                return true;
            if (failure.Length > 0)
                Note(request, new Dictionary<string, string> { [peer.NodeId] = failure });
        }
        return false;
    }

    /// <summary>Fetches only the chunks that this machine does not have in other blobs.</summary>
    /// <returns>False if the whole blob must be copied.</returns>
    private async Task<bool> TryChangesAsync(
        Descriptor blob, PeerCopy copy, FindBlobRequest request, CancellationToken cancellation)
    {
        if (chunks() is not { HasAny: true } known)
            return false;
        var asked = request.Clone();
        asked.ForChanges = true;
        var peers = (await FindAsync(asked, cancellation)).Where(p => !p.Arriving).ToList();
        foreach (var peer in peers)
            if (await GetChunksAsync(blob, peer, cancellation) is { } list)
                return PartPlan.Changed(list, known.Find(list)) is { } parts
                    && await TryPartsAsync(copy, peers, parts, asked, cancellation);
        return false;
    }

    private async Task<bool> TryPartsAsync(
        PeerCopy copy, List<BlobPeer> peers, IReadOnlyList<BlobPart> parts, FindBlobRequest request,
        CancellationToken cancellation)
    {
        for (var before = -1L; peers.Count > 0 && copy.Received > before;)
        {
            before = copy.Received;
            if (Note(request, await copy.TryTogetherAsync(peers, parts, cancellation)))
                return true;
            // The nodes send data only for a valid ticket, and tickets expire during a long copy. So ask the leader for
            // new tickets, and for nodes that have not failed.
            peers = [.. (await FindAsync(request, cancellation)).Where(p => !p.Arriving)];
        }
        logger.LogInformation(
            "the missing parts of blob {Digest} cannot be copied alone, so the whole blob is copied", request.Digest);
        // Delete the received content. If the node's list of chunks was wrong, the content that was put together by it
        // is wrong, too.
        copy.StartOver();
        return false;
    }

    private async Task<IReadOnlyList<BlobChunk>?> GetChunksAsync(
        Descriptor blob, BlobPeer peer, CancellationToken cancellation)
    {
        using var late = new TimeLimit(s_listPatience, time, cancellation);
        try
        {
            using var connection = new PeerConnection(peer, blob);
            return await connection.GetChunksAsync(late.Token);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException
            && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Adds the nodes that failed to the request, so that the leader names other nodes next time.</summary>
    /// <returns>True if the copy is complete.</returns>
    private bool Note(FindBlobRequest request, IReadOnlyDictionary<string, string>? failures)
    {
        foreach (var (node, reason) in failures ?? new Dictionary<string, string>())
        {
            logger.LogInformation(
                "blob {Digest} cannot be copied from node {Node}: {Reason}", request.Digest, node, reason);
            request.FailedNodeIds.Add(node);
        }
        return failures is null;
    }

    private async Task<IReadOnlyList<BlobPeer>> FindAsync(FindBlobRequest request, CancellationToken cancellation) =>
        (await AskAsync(request, cancellation)).Peers;

    /// <summary>Returns an empty answer if no leader answers, so that the image comes from its registry.</summary>
    private async Task<FindBlobResponse> AskAsync(FindBlobRequest request, CancellationToken cancellation)
    {
        // After a failure, do not ask the servers again for a while. Otherwise each layer of an image would wait until
        // its request times out.
        if (time.NowMs() < Volatile.Read(ref _asksAgainMs))
            return new FindBlobResponse();
        try
        {
            using var call = leader.FindBlobAsync(request, deadline: Deadline(), cancellationToken: cancellation);
            return await call;
        }
        catch (RpcException e) when (!cancellation.IsCancellationRequested)
        {
            Volatile.Write(ref _asksAgainMs, time.NowMs() + (long)s_pause.TotalMilliseconds);
            logger.LogInformation(
                "no server says which nodes have blob {Digest}: {Reason}", request.Digest, e.Status.Detail);
            return new FindBlobResponse();
        }
    }

    private async Task ReportAsync(string digest, bool has)
    {
        try
        {
            await leader.ReportBlobAsync(new ReportBlobRequest { Digest = digest, Has = has }, deadline: Deadline());
        }
        catch (RpcException)
        {
            // Ignore the failure, because the leader learns this in other ways. The next report lists complete images,
            // and nodes that wait for this blob report its failure.
        }
    }

    private DateTime Deadline() => time.GetUtcNow().UtcDateTime + s_patience;
}

using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Chunks;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Agent.Images;

/// <summary>Copies the parts of a blob from several nodes at the same time, and from other blobs of this machine. If a
/// node stalls or fails, the others continue its part. Each part is written to its place in the file, so the memory
/// does not depend on the size of the blob.</summary>
internal sealed class JointCopy(Descriptor blob, ArrivingBlobStream file, TimeProvider time)
{
    private static readonly TimeSpan s_stall = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, string> _failures = new(StringComparer.Ordinal);

    /// <summary>The nodes that could not send their part, with the reason.</summary>
    public IReadOnlyDictionary<string, string> Failures => _failures;

    /// <param name="peers">The nodes. They have the whole blob.</param>
    /// <param name="parts">The parts in their order.</param>
    /// <param name="accept">Called for each part as soon as it and all parts before it are complete. The argument is
    /// the position where the part ends.</param>
    /// <param name="cancellation">Stops the copy.</param>
    /// <returns>False if no node can send the rest.</returns>
    public async Task<bool> RunAsync(
        IReadOnlyList<BlobPeer> peers, IReadOnlyList<BlobPart> parts, Action<long> accept,
        CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var queue = new PartQueue(parts, time);
        var here = Task.Run(() => CopyHere(queue, stop), stop.Token);
        var work = Task.WhenAll(peers.Select(p => ReadFromAsync(p, queue, stop.Token)).Append(here));
        try
        {
            foreach (var part in parts)
            {
                await Task.WhenAny(part.Completion, work);
                if (!part.Completion.IsCompleted)
                {
                    await work;
                    return false;
                }
                accept(part.End);
            }
            return true;
        }
        finally
        {
            await stop.CancelAsync();
            await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReadFromAsync(BlobPeer peer, PartQueue queue, CancellationToken stop)
    {
        using var connection = new PeerConnection(peer, blob);
        while (await queue.TakeAsync(stop) is { } taken)
        {
            try
            {
                if (await TryReceiveAsync(connection, taken, stop) is not { } failure)
                    continue;
                if (failure.Length > 0)
                    _failures[peer.NodeId] = failure;
                return;
            }
            finally
            {
                queue.End(taken);
            }
        }
    }

    /// <returns>Null if the part is complete, or else the reason why the node did not send it. An empty text means that
    /// the node works, and may be asked again.</returns>
    private async Task<string?> TryReceiveAsync(PeerConnection peer, TakenPart taken, CancellationToken stop)
    {
        using var stalled = new TimeLimit(s_stall, time, stop, taken.Released.Token);
        try
        {
            using var response = await peer.GetAsync(taken.Part.Next!.Value.Offset, taken.Part.End, stalled.Token);
            await using var body = new PeerBody(await response.Content.ReadAsStreamAsync(stalled.Token))
            {
                Received = stalled.Restart,
            };
            await ReceiveAsync(body, taken.Part, stalled.Token);
            return null;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return stalled.IsExpired ? $"it sent nothing for {stalled}" : "";
        }
        catch (HttpRequestException e) when (e.StatusCode == HttpStatusCode.Unauthorized)
        {
            // The node has refused the ticket, because it has expired. The next request to the leader returns a new
            // ticket, so the node has not failed.
            return "";
        }
        catch (HttpRequestException e)
        {
            return e.InnerException?.Message ?? e.Message;
        }
    }

    private async Task ReceiveAsync(PeerBody body, BlobPart part, CancellationToken stop)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(ChunkList.ChunkSizeMax);
        try
        {
            while (part.Next is { } piece)
            {
                await body.FillAsync(buffer.AsMemory(0, piece.Size), stop);
                if (!piece.Fits(buffer.AsSpan(0, piece.Size)))
                    throw new HttpRequestException($"the chunk at byte {piece.Offset} does not match its digest");
                file.WriteAhead(piece.Offset, buffer.AsSpan(0, piece.Size));
                part.Advance();
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private void CopyHere(PartQueue queue, CancellationTokenSource stop)
    {
        try
        {
            CopyHere(queue, stop.Token);
        }
        catch
        {
            // The disk may be full. Stop the copies from other nodes, too, because they would wait for these parts.
            stop.Cancel();
            throw;
        }
    }

    private void CopyHere(PartQueue queue, CancellationToken stop)
    {
        var buffer = new byte[ChunkList.ChunkSizeMax];
        foreach (var taken in queue.Here)
        {
            stop.ThrowIfCancellationRequested();
            while (taken.Part.Next is { } piece && TryRead(taken.Part.Place, buffer.AsSpan(0, piece.Size))
                && piece.Fits(buffer.AsSpan(0, piece.Size)))
            {
                file.WriteAhead(piece.Offset, buffer.AsSpan(0, piece.Size));
                taken.Part.Advance();
            }
            queue.End(taken);
        }
    }

    /// <returns>False if this machine's copy is damaged or was removed. Other nodes then send the part.</returns>
    private static bool TryRead(ChunkPlace place, Span<byte> to)
    {
        try
        {
            using var from = File.OpenHandle(place.Path);
            return RandomAccess.Read(from, to, place.Offset) == to.Length;
        }
        catch (IOException)
        {
            return false;
        }
    }
}

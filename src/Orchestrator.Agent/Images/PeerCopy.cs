using System.Buffers;
using System.Net;
using System.Security.Cryptography;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Orchestrator.Oci.Registry;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Agent.Images;

/// <summary>Copies one blob from other nodes. If a node fails, the next one continues where it stopped.</summary>
internal sealed class PeerCopy(Descriptor blob, Stream destination, IProgress<long> progress, TimeProvider time)
    : IDisposable
{
    private const int BufferSize = 1 << 17;

    // The largest size of manifests and configs, whose size is not known before the copy. Registries accept no larger
    // ones.
    private const long DocumentMax = 8 << 20;

    // Wait longer for a node that is still downloading the blob. It may get later ranges first, but can send the
    // content only in order.
    private static readonly TimeSpan s_stall = TimeSpan.FromSeconds(15), s_stallOfArriving = TimeSpan.FromMinutes(1);

    private readonly IncrementalHash _hash = blob.Digest.NewHash();
    private readonly ArrivingBlobStream? _file = destination as ArrivingBlobStream;
    private bool _isDoubtful;

    /// <summary>The number of bytes that are complete.</summary>
    public long Received { get; private set; }

    /// <summary>True if parts of the blob may come from several nodes. This needs a large blob, and is not tried again
    /// after a part was wrong.</summary>
    public bool MayHaveParts => _file is not null && !_isDoubtful && blob.Size - Received >= ChunkLists.BlobSizeMin;

    /// <returns>Null if the blob is complete, or else the reason why the node could not send it. The reason is empty if
    /// only the ticket has expired.</returns>
    public async Task<string?> TryContinueAsync(BlobPeer peer, CancellationToken cancellation)
    {
        using var stalled = new TimeLimit(peer.Arriving ? s_stallOfArriving : s_stall, time, cancellation);
        try
        {
            await ContinueAsync(peer, stalled.Restart, stalled.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return $"it sent nothing for {stalled}";
        }
        catch (HttpRequestException e)
        {
            return e.StatusCode == HttpStatusCode.Unauthorized ? "" : e.InnerException?.Message ?? e.Message;
        }
        return Check();
    }

    /// <summary>Copies parts of the blob from several nodes at the same time. <see cref="MayHaveParts"/> must be
    /// true.</summary>
    /// <param name="peers">The nodes from which the parts are copied. Each one has the whole blob.</param>
    /// <param name="parts">The missing parts, of which some may be complete. If this is null, the rest of the blob is
    /// divided into parts of equal size.</param>
    /// <param name="cancellation">Stops the copy.</param>
    /// <returns>Null if the blob is complete, or else the nodes that failed, with the reasons.</returns>
    public async Task<IReadOnlyDictionary<string, string>?> TryTogetherAsync(
        IReadOnlyList<BlobPeer> peers, IReadOnlyList<BlobPart>? parts, CancellationToken cancellation)
    {
        var copy = new JointCopy(blob, _file!, time);
        if (!await copy.RunAsync(peers, parts ?? PartPlan.Whole(Received, blob.Size), Accept, cancellation))
            return copy.Failures;
        if (Check() is null)
            return null;
        // The blob has a wrong digest, but nobody knows which node sent the wrong part. So copy the whole blob from one
        // node next time. If a list of chunks was used, that list may be the cause, so parts stay allowed.
        _isDoubtful = parts is null;
        return copy.Failures;
    }

    /// <summary>Forgets the received content.</summary>
    public void StartOver()
    {
        _hash.GetHashAndReset();
        if (Received == 0)
            return;
        destination.Seek(-Received, SeekOrigin.Current);
        destination.SetLength(destination.Position);
        Received = 0;
    }

    public void Dispose() => _hash.Dispose();

    private string? Check()
    {
        if (Received < blob.Size)
            return $"it sent only {Received} of {blob.Size} bytes";
        if (Digest.FromHash(_hash.GetCurrentHash()) == blob.Digest)
            return null;
        StartOver();
        return "the content that it sent does not match the digest";
    }

    /// <summary>Adds a complete part to the hash of the blob. The file up to <paramref name="end"/> is
    /// complete.</summary>
    private void Accept(long end)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        try
        {
            while (Received < end)
            {
                var read = _file!.Read(buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - Received)));
                if (read == 0)
                    throw new IOException($"another program has shortened the file of blob {blob.Digest}");
                Add(buffer.AsSpan(0, read));
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private void Add(ReadOnlySpan<byte> content)
    {
        _hash.AppendData(content);
        Received += content.Length;
        progress.Report(Received);
    }

    private async Task ContinueAsync(BlobPeer peer, Action received, CancellationToken stop)
    {
        if (Received == blob.Size)
            return;
        using var connection = new PeerConnection(peer, blob);
        using var response = await connection.GetAsync(Received, null, stop);
        if (Received > 0 && response.StatusCode != HttpStatusCode.PartialContent)
            StartOver();
        await using var body = new PeerBody(await response.Content.ReadAsStreamAsync(stop))
        {
            Received = received,
        };
        await ReceiveAsync(body, stop);
    }

    private async Task ReceiveAsync(PeerBody body, CancellationToken stop)
    {
        var most = blob.Size < 0 ? DocumentMax : blob.Size;
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        try
        {
            for (int read; (read = await body.ReadAsync(buffer, stop)) > 0;)
            {
                if (Received + read > most)
                    throw new HttpRequestException($"the content is longer than {most} bytes");
                await destination.WriteAsync(buffer.AsMemory(0, read), stop);
                Add(buffer.AsSpan(0, read));
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}

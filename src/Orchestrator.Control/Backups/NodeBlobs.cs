using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Relaying;
using Orchestrator.Model;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Control.Backups;

/// <summary>Reads and writes the blobs of the cluster's registry on nodes, in pieces.</summary>
internal sealed class NodeBlobs(NodeRelay relay)
{
    private const string Service = "/orchestrator.v1.NodeFiles";

    /// <exception cref="Grpc.Core.RpcException">The node has failed, or its blob is damaged.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        Node node, RegistryContent blob, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var pieces = Channel.CreateBounded<ByteString>(1);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var hash = Digest.Parse(blob.Digest).NewHash();
        var call = FetchAsync(node, blob, pieces.Writer, stop.Token);
        try
        {
            await foreach (var piece in pieces.Reader.ReadAllAsync(cancellation))
            {
                hash.AppendData(piece.Span);
                yield return piece.Memory;
            }
            await call;
        }
        finally
        {
            await stop.CancelAsync();
            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        if (Digest.FromHash(hash.GetHashAndReset()).ToString() != blob.Digest)
            throw Refusals.Precondition($"{blob.Digest} is damaged on node {node.Hostname}");
    }

    /// <summary>The node checks the size and the digest.</summary>
    public Task WriteAsync(
        Node node, RegistryContent blob, IAsyncEnumerable<VolumeData> content, CancellationToken cancellation)
    {
        var parts = content.Where(data => !data.Tar.IsEmpty).Select(data => new StoreBlobRequest { Part = data.Tar })
            .Prepend(new StoreBlobRequest { Digest = blob.Digest, Size = blob.Size });
        return relay.AskAsync<StoreBlobResponse>(node, $"{Service}/StoreBlob", parts, cancellation);
    }

    private async Task FetchAsync(
        Node node, RegistryContent blob, ChannelWriter<ByteString> pieces, CancellationToken cancellation)
    {
        var request = NodeRelay.Only(new ReadBlobRequest { Digest = blob.Digest, Size = blob.Size });
        try
        {
            await relay.CallAsync<BlobPiece>(
                node, $"{Service}/ReadBlob", request, (piece, stop) => pieces.WriteAsync(piece.Data, stop).AsTask(),
                cancellation);
        }
        finally
        {
            pieces.Complete();
        }
    }
}

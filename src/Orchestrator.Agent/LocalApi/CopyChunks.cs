using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Agent.LocalApi;

/// <summary>Sends and receives files and archives in the messages of gRPC calls.</summary>
internal static class CopyChunks
{
    /// <summary>Sends a stream in chunks. Disposing it sends the last one.</summary>
    public static ChunkWriter Write(IServerStreamWriter<CopyChunk> chunks, CancellationToken cancellation) =>
        new(Bursts.PieceBytes, bytes => chunks.WriteAsync(
            new CopyChunk { Data = ByteString.CopyFrom(bytes.Span) }, cancellation));

    /// <summary>Presents the remaining chunks as one stream.</summary>
    /// <param name="chunks">The chunks.</param>
    /// <param name="cancellation">Stops the copy.</param>
    /// <param name="first">A chunk that was read before, and contains the first data, or null if there is none.</param>
    public static ChunkStream Read(
        IAsyncStreamReader<CopyChunk> chunks, CancellationToken cancellation, CopyChunk? first = null) =>
        new(async () => Interlocked.Exchange(ref first, null) is { } begin ? begin.Data.Memory
            : await chunks.MoveNext(cancellation) ? chunks.Current.Data.Memory : default);
}

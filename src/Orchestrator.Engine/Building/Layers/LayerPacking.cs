using System.IO.Pipelines;
using System.Security.Cryptography;
using Orchestrator.Engine.Images.Layers;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Engine.Building.Layers;

/// <summary>Computes the diff id of a layer, and compresses the layer on a thread of its own. The next step needs only
/// the diff id.</summary>
internal static class LayerPacking
{
    /// <summary>The size of a tar without entries, which consists of two empty blocks.</summary>
    public const long EmptyBytes = 1024;

    // The pipe holds this much data that is not compressed yet. For a smaller layer, the diff id is known before the
    // compression ends.
    private const long UncompressedMax = 64 << 20;

    private const int PieceBytes = 1 << 17;

    /// <param name="directory">The directory with the layer's files, as overlayfs writes them.</param>
    /// <param name="path">The path of the new file with the compressed layer.</param>
    /// <param name="cancellation">Stops the reading. The compression ends with it.</param>
    /// <exception cref="InvalidDataException">The directory contains a file that a layer cannot contain. The message
    /// names it.</exception>
    public static PackedLayer Pack(string directory, string path, CancellationToken cancellation)
    {
        var pipe = new Pipe(new PipeOptions(
            minimumSegmentSize: PieceBytes, pauseWriterThreshold: UncompressedMax,
            resumeWriterThreshold: UncompressedMax / 2, useSynchronizationContext: false));
        var blob = Task.Factory.StartNew(
            () => Compress(path, pipe.Reader), CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        try
        {
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            using var buffered = new BufferedStream(pipe.Writer.AsStream(leaveOpen: true), PieceBytes);
            var hashed = new HashingStream(buffered, hash);
            LayerWriter.WriteLayer(directory, hashed, cancellation);
            buffered.Flush();
            pipe.Writer.Complete();
            return new PackedLayer(Digest.FromHash(hash.GetHashAndReset()), hashed.Count, blob);
        }
        catch (Exception e)
        {
            pipe.Writer.Complete(e);
            // The compression ends with the same error. Read its exception here, because nobody else awaits the task.
            _ = blob.ContinueWith(b => b.Exception, TaskScheduler.Default);
            throw;
        }
    }

    private static Descriptor Compress(string path, PipeReader tar)
    {
        try
        {
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            long size;
            using (var file = File.Create(path))
            {
                var hashed = new HashingStream(file, hash);
                using (var compressed = Compression.Compress(hashed, LayerCompression.Gzip))
                using (var plain = tar.AsStream())
                    plain.CopyTo(compressed, PieceBytes);
                size = hashed.Count;
            }
            return OciDocuments.Layer(LayerCompression.Gzip, Digest.FromHash(hash.GetHashAndReset()), size);
        }
        catch
        {
            File.Delete(path);
            throw;
        }
        finally
        {
            // Otherwise the writer would wait forever if the file could not be created.
            tar.Complete();
        }
    }
}

using Orchestrator.Engine.Images;
using Orchestrator.Linux;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Layers;

/// <summary>Hashes and compresses the layers of builds, and stores them as blobs. A large layer takes seconds of CPU
/// time, so a process with low priority does the work.</summary>
/// <param name="images">The store that receives the blobs.</param>
/// <param name="process">Packs large layers in another process. If it is null, this process packs all layers.</param>
internal sealed class LayerPacker(ImageStore images, PackingProcess? process)
{
    // Layers below these limits are packed in this process, because starting another one would take longer.
    private const long SmallBytes = 2 << 20;
    private const int SmallFiles = 1000;

    /// <param name="directory">The directory with the layer's files, as overlayfs writes them.</param>
    /// <param name="hold">Protects the blob with this digest from being deleted as unused. It is called before the blob
    /// is stored.</param>
    /// <param name="cancellation">Stops the work. It has no effect after this method has returned, while the layer is
    /// still being compressed.</param>
    /// <exception cref="InvalidDataException">The directory contains a file that a layer cannot contain. The message
    /// names it.</exception>
    public PackedLayer Pack(string directory, Action<Digest> hold, CancellationToken cancellation)
    {
        var path = images.NewTemporary();
        var packed = process is not null && !IsSmall(directory)
            ? process.Pack(directory, path, cancellation) : LayerPacking.Pack(directory, path, cancellation);
        return packed with { Blob = StoreAsync(packed.Blob, path, hold) };
    }

    private async Task<Descriptor> StoreAsync(Task<Descriptor> packing, string path, Action<Digest> hold)
    {
        var blob = await packing.ConfigureAwait(false);
        try
        {
            hold(blob.Digest);
            images.Content.AddFile(blob.Digest, path);
            return blob;
        }
        finally
        {
            File.Delete(path);
        }
    }

    private static bool IsSmall(string directory)
    {
        var options = new EnumerationOptions
        {
            RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint, IgnoreInaccessible = true,
        };
        var (files, bytes) = (0, 0L);
        foreach (var file in Directory.EnumerateFiles(directory, "*", options))
        {
            bytes += (long)(FileSystem.Status(file)?.Size ?? 0);
            if (++files > SmallFiles || bytes > SmallBytes)
                return false;
        }
        return true;
    }
}

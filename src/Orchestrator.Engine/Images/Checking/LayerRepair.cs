using Orchestrator.Engine.Images.Layers;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Images.Checking;

/// <summary>Finds unpacked layers that are missing or changed, and unpacks them again.</summary>
/// <param name="layers">The unpacked layers.</param>
/// <param name="unpack">Unpacks the blob of a layer, and returns the temporary directory.</param>
internal sealed class LayerRepair(
    UnpackedLayers layers, Func<Digest, Digest, CancellationToken, Task<string>> unpack)
{
    /// <summary>Protects layers from clean-ups until the result is disposed.</summary>
    public IDisposable Hold(IReadOnlyCollection<Digest> diffIds) => layers.Hold(diffIds);

    /// <returns>Null if the layer is not damaged.</returns>
    public async Task<StoreFault?> CheckAsync(Digest diffId, Digest blob, bool isFull, CancellationToken cancellation)
    {
        var isMissing = !layers.Has(diffId);
        if (!isMissing && !isFull && IsRight(() => layers.IsUnchanged(diffId, cancellation)))
            return null;
        string? fresh = null;
        try
        {
            fresh = await unpack(blob, diffId, cancellation);
            if (!isMissing && IsRight(() => AreEqual(layers.PathOf(diffId), fresh, cancellation)))
            {
                layers.NoteHash(diffId);
                return null;
            }
            layers.Replace(fresh, diffId);
            return new StoreFault(StoreContent.Layer, diffId, "", isMissing, null);
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            // The blob could not be unpacked again, for example because the disk is full. So the layer could not be
            // compared with it, and may be intact.
            var isChanged = isMissing || !IsRight(() => layers.IsUnchanged(diffId, cancellation));
            return new StoreFault(StoreContent.Layer, diffId, "", isMissing, e.Message) { IsUnchecked = !isChanged };
        }
        finally
        {
            if (fresh is not null)
                UnpackedLayers.Delete(fresh);
        }
    }

    /// <returns>False also if the disk cannot read the layer any more.</returns>
    private static bool IsRight(Func<bool> compare)
    {
        try
        {
            return compare();
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static bool AreEqual(string directory, string other, CancellationToken cancellation) =>
        TreeHash.Of(directory, withContent: true, cancellation).AsSpan()
            .SequenceEqual(TreeHash.Of(other, withContent: true, cancellation));
}

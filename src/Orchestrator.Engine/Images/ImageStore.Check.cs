using Orchestrator.Engine.Images.Checking;
using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Engine.Images;

public sealed partial class ImageStore
{
    /// <summary>Verifies all blobs, records and unpacked layers. Damaged ones are repaired from other machines and from
    /// the registries of their images.</summary>
    /// <param name="isFull">True if the content of all files in unpacked layers is compared. Otherwise only their
    /// names, sizes, times, owners and modes are.</param>
    /// <param name="others">The blobs of other parts of this machine.</param>
    /// <param name="found">Receives each fault after the attempt to repair it.</param>
    /// <param name="cancellation">Stops the check.</param>
    public Task<CheckedStore> CheckAsync(
        bool isFull, IEnumerable<NeededBlob> others, Func<StoreFault, Task> found, CancellationToken cancellation) =>
        Task.Run(() => CheckWith(found).RunAsync(isFull, others, cancellation), cancellation);

    private StoreCheck CheckWith(Func<StoreFault, Task> found) =>
        new(_content, _catalog, new LayerRepair(_unpacked, _layers.UnpackAgainAsync), NeededBy, found);

    /// <summary>Returns the blobs of an image, with the documents first. The manifest states the sizes of the other
    /// blobs. So it is read only after the caller has checked the documents.</summary>
    private IEnumerable<NeededBlob> NeededBy(CatalogImage image)
    {
        var (record, name) = (image.Record, StoreCheck.NameOf(image));
        foreach (var document in record.Documents.Where(d => d != record.ConfigDigest))
            yield return new NeededBlob(
                new Descriptor { Digest = document, Size = -1 }, name, FromElsewhere(record, FetchManifestAsync));
        var sizes = SizesIn(image);
        foreach (var blob in record.Layers.Prepend(record.ConfigDigest).Distinct())
            yield return new NeededBlob(
                new Descriptor { Digest = blob, Size = sizes.GetValueOrDefault(blob, -1) }, name,
                FromElsewhere(record, _registry.DownloadBlobAsync));
    }

    private Dictionary<Digest, long> SizesIn(CatalogImage image)
    {
        try
        {
            var manifest = _held.Read(image);
            return manifest.Layers.Prepend(manifest.Config).DistinctBy(b => b.Digest)
                .ToDictionary(b => b.Digest, b => b.Size);
        }
        catch (Exception e) when (e is IOException or InvalidDataException or System.Text.Json.JsonException)
        {
            return [];
        }
    }

    private BlobSource FromElsewhere(
        ImageRecord record,
        Func<ImageReference, Descriptor, Stream, IProgress<long>?, CancellationToken, Task> download)
    {
        return _share is not { } share ? FromRegistryAsync
            : (blob, to, progress, c) => share(record.Digest, blob, to, progress, FromRegistryAsync, c);

        async Task FromRegistryAsync(Descriptor blob, Stream destination, IProgress<long> progress, CancellationToken c)
        {
            // Use only names that came from a registry. Under a name that a user made on this machine, a registry may
            // have another image.
            var name = record.References.FirstOrDefault(n => record.MadeNames?.ContainsKey(n) != true);
            if (name is null || (!record.IsPullable && (record.IsBuilt || record.IsReleased)))
                throw new IOException(
                    "no other node sends it, and the image is from no registry; load or build it again");
            await download(ImageReference.Parse(name).WithDigest(record.Digest), blob, destination, progress, c);
        }
    }

    private async Task FetchManifestAsync(
        ImageReference image, Descriptor blob, Stream destination, IProgress<long>? progress,
        CancellationToken cancellation)
    {
        var document = await _registry.GetManifestAsync(image.WithDigest(blob.Digest), cancellation);
        await destination.WriteAsync(document.Content, cancellation);
    }
}

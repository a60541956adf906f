using Orchestrator.Linux;
using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Engine.Images.Checking;

/// <summary>Verifies an image store, and repairs it. Containers may run meanwhile: only damaged files are
/// replaced.</summary>
/// <param name="content">The blobs.</param>
/// <param name="catalog">The records of images.</param>
/// <param name="layers">The unpacked layers.</param>
/// <param name="find">Returns the blobs of an image, with the documents first.</param>
/// <param name="found">Receives each fault after the attempt to repair it.</param>
internal sealed class StoreCheck(
    ContentStore content, ImageCatalog catalog, LayerRepair layers, Func<CatalogImage, IEnumerable<NeededBlob>> find,
    Func<StoreFault, Task> found)
{
    private readonly HashSet<Digest> _blobs = [], _diffIds = [];
    private bool _isRepaired;

    /// <param name="isFull">True if the content of all files in unpacked layers is compared.</param>
    /// <param name="others">Further blobs to check, which another part of this machine needs, such as the cluster's
    /// registry.</param>
    /// <param name="cancellation">Stops the check.</param>
    public async Task<CheckedStore> RunAsync(
        bool isFull, IEnumerable<NeededBlob> others, CancellationToken cancellation)
    {
        foreach (var image in catalog.MendRecords())
            await found(new StoreFault(StoreContent.Record, image.Record.Digest, NameOf(image), false, null));
        var images = catalog.Images;
        foreach (var image in images)
            await CheckAsync(image, isFull, cancellation);
        foreach (var blob in others)
            await CheckAsync([blob], cancellation);
        await CheckUnneededAsync(cancellation);
        // Flush repaired files. If a power failure undid the repair, the source of the content might no longer exist.
        if (_isRepaired)
            DurableFile.FlushFileSystem(content.Root);
        return new CheckedStore(images.Count, _blobs.Count, _diffIds.Count);
    }

    /// <summary>Checks and repairs a single image.</summary>
    public async Task RepairAsync(CatalogImage image, CancellationToken cancellation)
    {
        await CheckAsync(image, isFull: false, cancellation);
        if (_isRepaired)
            DurableFile.FlushFileSystem(content.Root);
    }

    /// <summary>Returns the name by which users know an image.</summary>
    public static string NameOf(CatalogImage image) =>
        image.Record.References is [var name, ..] ? name : image.Record.Digest.ToString();

    private async Task CheckAsync(CatalogImage image, bool isFull, CancellationToken cancellation)
    {
        using var blobs = content.Hold([.. image.Record.Documents, .. image.Record.Layers]);
        using var unpacked = layers.Hold(image.Record.DiffIds);
        // Skip an image that was removed since the check began. Otherwise its content would be fetched again.
        if (catalog.Find(image.Record.Digest) is null)
            return;
        // Also try the sources of other images that have the same blob, because this image's registry may no longer
        // have it.
        foreach (var blob in find(image))
            await CheckAsync(OthersWith(blob.Blob.Digest, image).Prepend(blob), cancellation);
        catalog.ReadLostConfig(image.Record.Digest);
        foreach (var (diffId, blob) in image.Record.DiffIds.Zip(image.Record.Layers).Where(l => _diffIds.Add(l.First)))
            if (await layers.CheckAsync(diffId, blob, isFull, cancellation) is { } fault)
                await TellAsync(fault with { Image = NameOf(image) });
    }

    private IEnumerable<NeededBlob> OthersWith(Digest blob, CatalogImage image) =>
        catalog.Images.Where(i => i.Record.Digest != image.Record.Digest)
            .Where(i => i.Record.Documents.Concat(i.Record.Layers).Contains(blob))
            .SelectMany(find).Where(b => b.Blob.Digest == blob);

    /// <param name="sources">The same blob with different sources.</param>
    /// <param name="cancellation">Stops the check.</param>
    private async Task CheckAsync(IEnumerable<NeededBlob> sources, CancellationToken cancellation)
    {
        var needed = sources.First();
        var digest = needed.Blob.Digest;
        if (!_blobs.Add(digest) || await content.IsIntactAsync(needed.Blob, cancellation))
            return;
        var isMissing = !File.Exists(content.PathOf(digest));
        string? failure = null;
        foreach (var source in sources)
            if ((failure = await TryFetchAsync(source, cancellation)) is null)
                break;
        await TellAsync(new StoreFault(StoreContent.Blob, digest, needed.Image, isMissing, failure));
    }

    /// <returns>The reason why the source does not have the blob; null: the blob is repaired.</returns>
    private async Task<string?> TryFetchAsync(NeededBlob source, CancellationToken cancellation)
    {
        try
        {
            await content.AddAsync(source.Blob, source.Source, new Progress<long>(), cancellation);
            return null;
        }
        catch (Exception e) when (e is IOException or RegistryException or InvalidDataException)
        {
            return e.Message;
        }
    }

    /// <summary>Deletes damaged blobs that nothing needs. Otherwise a later pull could use them.</summary>
    private async Task CheckUnneededAsync(CancellationToken cancellation)
    {
        var damaged = new List<Digest>();
        foreach (var blob in content.ListBlobs().Where(_blobs.Add))
            if (File.Exists(content.PathOf(blob))
                && !await content.IsIntactAsync(new Descriptor { Digest = blob, Size = -1 }, cancellation))
                damaged.Add(blob);
        if (damaged.Count > 0)
            content.RemoveUnneeded();
        foreach (var blob in damaged)
            await TellAsync(new StoreFault(
                StoreContent.Blob, blob, "", IsMissing: false,
                File.Exists(content.PathOf(blob)) ? "it is in use, and no other copy is known" : null));
    }

    private Task TellAsync(StoreFault fault)
    {
        _isRepaired |= fault.Failure is null;
        return found(fault);
    }
}

using Orchestrator.Linux;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Engine.Images;

public sealed partial class ImageStore
{
    /// <summary>Returns the layers that the build cache needs. No clean-up deletes them.</summary>
    internal Func<IEnumerable<Digest>> BuildLayers { get; set; } = () => [];

    /// <summary>Returns a new path for an unfinished file or directory. The next start of the store deletes
    /// it.</summary>
    internal string NewTemporary() => _content.NewTemporary();

    internal string LayerPath(Digest diffId) => _unpacked.PathOf(diffId);

    internal bool HasLayer(Digest diffId) => _unpacked.Has(diffId);

    /// <summary>Protects layers and blobs from clean-ups until the results are disposed.</summary>
    internal IEnumerable<IDisposable> Hold(IReadOnlyCollection<Digest> diffIds, IReadOnlyCollection<Digest> blobs) =>
        [_unpacked.Hold(diffIds), _content.Hold(blobs)];

    /// <summary>Returns the layers of all images.</summary>
    internal HashSet<Digest> LayersOfImages() => [.. _catalog.Images.SelectMany(i => i.Record.DiffIds)];

    /// <summary>Moves a directory into the store as an unpacked layer.</summary>
    internal void AddLayer(string directory, Digest diffId) => _unpacked.Commit(directory, diffId);

    /// <summary>Returns the blobs of an image's layers, the lowest layer first.</summary>
    /// <exception cref="InvalidDataException">A blob or an unpacked layer is missing.</exception>
    internal IReadOnlyList<Descriptor> BlobsOf(StoredImage image) =>
        !image.IsDamaged ? _held.Find(FindRecord(image)).Manifest.Layers : throw new InvalidDataException(
            $"image {NameOf(image)} is damaged on this machine; `orc image fsck` repairs it");

    /// <summary>Deletes layers and blobs that neither an image nor the build cache needs.</summary>
    internal void RemoveUnneeded()
    {
        RemoveUnneededLayers();
        _content.RemoveUnneeded();
        Chunks.RemoveUnneeded();
    }

    /// <summary>Stores the image of a finished build. When the call returns, it is on the disk.</summary>
    /// <param name="config">The config.</param>
    /// <param name="layers">The blobs of the layers, the lowest one first.</param>
    /// <param name="names">The names of the image.</param>
    /// <param name="cancellation">Stops the work.</param>
    internal async Task<StoredImage> AddBuiltAsync(
        ImageConfig config, IReadOnlyList<Descriptor> layers, IReadOnlyList<ImageReference> names,
        CancellationToken cancellation)
    {
        var image = BuiltImageDocuments.Write(config, layers);
        var references = names.Select(n => n.ToString()).ToList();
        // An index that contains the image is another image, although it is found by the same digest.
        if (FindIntact(image.Digest) is { } known && known.Digest == image.Digest
            && _catalog.Change(known.Digest, r => r with { IsReleased = false }))
            return references.Except(known.References).Any() ? NameAgain(known, names) : known;
        var stored = await StoreAsync(
            image, references, image.Digest.ToString(), RefuseMissing, null, cancellation, isMadeHere: true,
            record => record with { IsBuilt = true });
        await Task.Run(() => DurableFile.FlushFileSystem(_content.Root), CancellationToken.None);
        return stored;
    }

    /// <summary>Pulls an image for another platform. It gets no name, because the name means this machine's
    /// platform.</summary>
    /// <exception cref="RegistryException"/>
    /// <exception cref="InvalidDataException">A layer is malformed; the message names it.</exception>
    internal async Task<StoredImage> PullForAsync(
        ImageReference reference, Platform platform, RegistryClient? registry, IProgress<PullProgress>? progress,
        CancellationToken cancellation)
    {
        registry ??= _registry;
        var asked = reference.WithDigest(await registry.FindDigestAsync(reference, cancellation));
        var resolved = await registry.ResolveAsync(asked, platform, Direct, cancellation);
        if (FindIntact(resolved.ManifestDigest) is { } present && present.ManifestDigest == resolved.ManifestDigest)
            return present;
        // This image gets no name. It is marked as pullable, so that it can be removed when the disk is full.
        return await StoreAsync(
            resolved.WithoutIndex(), [], asked.ToString(), FromRegistry, progress, cancellation,
            mark: record => record with { IsPullable = true });

        static BlobSource Direct(BlobSource download) => download;

        Task FromRegistry(Descriptor blob, Stream destination, IProgress<long> bytes, CancellationToken c) =>
            registry.DownloadBlobAsync(asked, blob, destination, bytes, c);
    }

    /// <summary>Reads the config of an image from its registry, without its layers.</summary>
    /// <returns>The config, and the reference with the digest of the manifest.</returns>
    /// <exception cref="RegistryException"/>
    internal async Task<(ImageConfig Config, ImageReference Pinned)> ReadConfigAsync(
        ImageReference reference, Platform platform, RegistryClient? registry, CancellationToken cancellation)
    {
        var resolved = await (registry ?? _registry).ResolveAsync(reference, platform, cancellation);
        return (resolved.Config, reference.WithDigest(resolved.ManifestDigest));
    }

    private StoredImage NameAgain(StoredImage image, IReadOnlyList<ImageReference> names) =>
        names.Aggregate(image, Tag);

    private void RemoveUnneededLayers() =>
        _unpacked.RemoveUnneeded(() => _catalog.Images.SelectMany(i => i.Record.DiffIds).Concat(BuildLayers()));
}

using Orchestrator.Engine.Images.Layers;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.Oci.Content;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Engine.Images;

public sealed partial class ImageStore
{
    /// <summary>Writes all files of an image as one tar.</summary>
    /// <exception cref="InvalidDataException">A tar cannot contain a file; the message names it.</exception>
    public void WriteFiles(StoredImage image, Stream output, CancellationToken cancellation)
    {
        using var layers = _unpacked.Hold(image.Config.DiffIds);
        using var root = MergedLayers.Open(image.LayerDirectories, NewTemporary());
        LayerWriter.WriteTree(root, output, cancellation);
    }

    /// <summary>Writes images as an archive, which <see cref="LoadAsync(Stream, IProgress{PullProgress}?,
    /// CancellationToken, Platform?)"/>, Docker and OCI tools read.</summary>
    /// <param name="images">The images, each with the names that the archive gives to it.</param>
    /// <param name="to">The destination.</param>
    /// <param name="cancellation">Stops the copy.</param>
    /// <exception cref="InvalidDataException">A blob or a layer of an image is missing.</exception>
    public async Task SaveAsync(
        IReadOnlyList<(StoredImage Image, IReadOnlyList<ImageReference> Names)> images, Stream to,
        CancellationToken cancellation)
    {
        using var holds = _content.Hold([.. images.Select(i => FindRecord(i.Image).Record).SelectMany(ContentOf)]);
        // Read all manifests first. If a blob is missing, this fails before a part of the archive is written.
        var found = images.Select(i => (i.Names, _held.Find(FindRecord(i.Image)))).ToList();
        await using var archive = new OciArchiveWriter(to);
        foreach (var (names, (document, manifest)) in found)
        {
            foreach (var blob in manifest.Layers.Prepend(manifest.Config))
            {
                await using var content = File.OpenRead(_content.PathOf(blob.Digest));
                await archive.AddBlobAsync(blob, content, cancellation);
            }
            foreach (var name in names.DefaultIfEmpty())
                await archive.AddImageAsync(document, name, cancellation);
        }
    }

    /// <summary>Pushes an image for this machine's platform.</summary>
    /// <param name="image">The image.</param>
    /// <param name="target">The repository, and the tag if the image shall get one.</param>
    /// <param name="registry">The client with the user's login.</param>
    /// <param name="progress">Receives the progress of each blob.</param>
    /// <param name="cancellation">Stops the push.</param>
    /// <returns>The digest by which the registry knows the image.</returns>
    /// <exception cref="RegistryException"/>
    /// <exception cref="InvalidDataException">Content of the image is missing.</exception>
    public async Task<Digest> PushAsync(
        StoredImage image, ImageReference target, RegistryClient registry, IProgress<PushProgress>? progress,
        CancellationToken cancellation)
    {
        using var holds = _content.Hold([.. ContentOf(FindRecord(image).Record)]);
        var (document, manifest) = _held.Find(FindRecord(image));
        foreach (var blob in manifest.Layers.Prepend(manifest.Config).DistinctBy(b => b.Digest))
        {
            var wasSent = false;
            await registry.PushBlobAsync(target, blob, Open, Report(blob), cancellation);
            progress?.Report(new PushProgress(blob.Digest.ToString(), blob.Size, blob.Size) { WasSent = wasSent });

            Stream Open()
            {
                wasSent = true;
                return File.OpenRead(_content.PathOf(blob.Digest));
            }
        }
        var pushed = await registry.PushManifestAsync(target, document.MediaType, document.Content, cancellation);
        _catalog.NotePush(image.Digest, target.ToString(), pushed);
        return pushed;

        BlobProgress? Report(Descriptor blob) => progress is null ? null : new BlobProgress(progress, blob);
    }

    private CatalogImage FindRecord(StoredImage image) => _catalog.Find(image.Digest)
        ?? throw new InvalidDataException($"image {image.Digest} is no longer on this machine");

    private static IEnumerable<Digest> ContentOf(ImageRecord record) => record.Documents.Concat(record.Layers);

    private sealed class BlobProgress(IProgress<PushProgress> to, Descriptor blob) : IProgress<long>
    {
        public void Report(long value) => to.Report(new PushProgress(blob.Digest.ToString(), value, blob.Size));
    }
}

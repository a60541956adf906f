using System.Text.Json;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.Oci.Content;

namespace Orchestrator.Engine.Images;

/// <summary>Reads the manifests of stored images. If two images have the same layer in different compressions, the
/// store may have only one of these blobs. This class then changes the manifest, so that it names the blob that the
/// store has.</summary>
internal sealed class HeldManifests(ContentStore content, ImageCatalog catalog)
{
    /// <summary>Returns the manifest as it was pulled or loaded.</summary>
    /// <exception cref="InvalidDataException">The manifest is missing.</exception>
    public Manifest Read(CatalogImage image) =>
        JsonSerializer.Deserialize(ReadContent(image), OciJson.Default.Manifest)!;

    /// <summary>Returns a manifest that names only blobs in the store.</summary>
    /// <exception cref="InvalidDataException">The store has a layer only in its unpacked form.</exception>
    public (FetchedManifest Document, Manifest Manifest) Find(CatalogImage image)
    {
        var manifest = Read(image);
        var layers = manifest.Layers.Select((l, i) => FindLayer(l, image, i)).ToList();
        if (!layers.SequenceEqual(manifest.Layers))
            return OciDocuments.Write(manifest with { Layers = layers });
        var mediaType = manifest.MediaType ?? MediaTypes.OciManifest;
        return (new FetchedManifest(image.Record.ManifestDigest, mediaType, ReadContent(image)), manifest);
    }

    /// <summary>Returns the blobs that stored images have for the given layers.</summary>
    public IEnumerable<Digest> BlobsOf(IReadOnlyList<Digest> diffIds) =>
        catalog.Images.SelectMany(i => i.Record.DiffIds.Zip(i.Record.Layers))
            .Where(l => diffIds.Contains(l.First)).Select(l => l.Second).Distinct();

    /// <summary>Returns the blobs of a new image's layers. If a layer was already unpacked for another image, it is not
    /// downloaded again. Its blob is then that of the other image, and must stay when that image is removed.</summary>
    public IReadOnlyList<Digest> LayersOf(ImageRecord record) =>
        [.. record.DiffIds.Zip(record.Layers, (diffId, blob) => FindBlob(blob, diffId) ?? blob)];

    private Descriptor FindLayer(Descriptor layer, CatalogImage image, int index)
    {
        if (IsHere(layer.Digest))
            return layer;
        var blob = FindBlob(image.Record.Layers[index], image.Record.DiffIds[index])
            ?? throw new InvalidDataException(
                $"layer {layer.Digest} of image {image.Record.Digest} is on this machine only in "
                    + "its unpacked form; remove the image and pull it again");
        using var file = File.OpenRead(content.PathOf(blob));
        var head = new byte[4];
        file.ReadAtLeast(head, head.Length, throwOnEndOfStream: false);
        return OciDocuments.Layer(Compression.Detect(head), blob, file.Length);
    }

    private Digest? FindBlob(Digest blob, Digest diffId) =>
        BlobsOf([diffId]).Prepend(blob).Where(IsHere).Select(b => (Digest?)b).FirstOrDefault();

    private byte[] ReadContent(CatalogImage image)
    {
        var manifest = image.Record.ManifestDigest;
        return IsHere(manifest) ? File.ReadAllBytes(content.PathOf(manifest)) : throw new InvalidDataException(
            $"the manifest {manifest} of image {image.Record.Digest} is missing on this machine; `orc image fsck` "
                + "repairs it if another node or a registry has it");
    }

    private bool IsHere(Digest blob) => File.Exists(content.PathOf(blob));
}

using System.Text.Json;

namespace Orchestrator.Oci;

/// <summary>Writes the configs and manifests of images that this program makes.</summary>
public static class OciDocuments
{
    public static FetchedManifest Write(ImageConfig config) =>
        Document(MediaTypes.OciConfig, JsonSerializer.SerializeToUtf8Bytes(config, OciJson.Default.ImageConfig));

    /// <summary>Writes an index. Equal manifests give the same digest, whatever their order is.</summary>
    public static FetchedManifest WriteIndex(IEnumerable<(Platform Platform, Digest Digest, long Size)> manifests)
    {
        var entries = manifests.OrderBy(m => m.Platform.ToString(), StringComparer.Ordinal).Select(m => new Descriptor
        {
            MediaType = MediaTypes.OciManifest, Digest = m.Digest, Size = m.Size,
            Platform = new PlatformDescription
            {
                Os = m.Platform.Os, Architecture = m.Platform.Architecture, Variant = m.Platform.Variant,
            },
        });
        var index = new ImageIndex { MediaType = MediaTypes.OciIndex, Manifests = [.. entries] };
        return Document(MediaTypes.OciIndex, JsonSerializer.SerializeToUtf8Bytes(index, OciJson.Default.ImageIndex));
    }

    /// <summary>Describes the blob of a layer.</summary>
    public static Descriptor Layer(LayerCompression compression, Digest digest, long size) => new()
    {
        MediaType = compression switch
        {
            LayerCompression.Gzip => MediaTypes.OciLayerGzip,
            LayerCompression.Zstd => MediaTypes.OciLayerZstd,
            _ => MediaTypes.OciLayer,
        },
        Digest = digest,
        Size = size,
    };

    /// <summary>Writes a manifest with OCI's media types. Docker's own types mean the same, but registries refuse a
    /// manifest with both.</summary>
    public static (FetchedManifest Document, Manifest Manifest) Write(Manifest manifest)
    {
        var written = manifest with
        {
            MediaType = MediaTypes.OciManifest,
            Config = manifest.Config with { MediaType = MediaTypes.OciConfig },
            Layers = [.. manifest.Layers.Select(ToOci)],
        };
        var content = JsonSerializer.SerializeToUtf8Bytes(written, OciJson.Default.Manifest);
        return (Document(MediaTypes.OciManifest, content), written);
    }

    private static Descriptor ToOci(Descriptor layer) => layer.MediaType == MediaTypes.DockerLayerGzip
        ? layer with { MediaType = MediaTypes.OciLayerGzip } : layer;

    private static FetchedManifest Document(string mediaType, byte[] content) =>
        new(Digest.Of(content), mediaType, content);
}

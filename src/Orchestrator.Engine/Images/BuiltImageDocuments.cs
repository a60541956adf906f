using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Engine.Images;

/// <summary>Writes the config and the manifest of a built image. Equal settings and layers always give an image with
/// the same digest.</summary>
internal static class BuiltImageDocuments
{
    public static ResolvedImage Write(ImageConfig config, IReadOnlyList<Descriptor> layers)
    {
        var configDocument = OciDocuments.Write(config);
        var (document, manifest) = OciDocuments.Write(new Manifest
        {
            Config = new Descriptor { Digest = configDocument.Digest, Size = configDocument.Content.Length },
            Layers = layers,
        });
        return new ResolvedImage(document.Digest, document.Digest, manifest, config, [config.Platform])
        {
            Documents = [document, configDocument],
        };
    }
}

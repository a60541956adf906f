using System.Text.Json;
using Orchestrator.Oci;

namespace Orchestrator.Registry.Storing;

/// <summary>Checks manifests, and reads the references in them.</summary>
internal static class ManifestReader
{
    /// <param name="mediaType">The type that the client stated; null if it stated none.</param>
    /// <exception cref="FormatException">The manifest is invalid. The message says why.</exception>
    public static ManifestRecord Read(byte[] content, string? mediaType)
    {
        var document = Parse(content);
        var type = mediaType ?? document.MediaType
            ?? (document.Manifests is null ? MediaTypes.OciManifest : MediaTypes.OciIndex);
        if (document.SchemaVersion != 2)
            throw new FormatException($"schemaVersion is {document.SchemaVersion}; expected 2");
        if (document.MediaType is { } stated && stated != type)
            throw new FormatException($"mediaType is \"{stated}\", but the Content-Type is \"{type}\"");
        var references = MediaTypes.IsIndex(type) ? OfIndex(document)
            : MediaTypes.IsManifest(type) ? OfManifest(document)
            : throw new FormatException($"\"{type}\" is not a supported type; expected an image manifest or an index");
        return new ManifestRecord(type, content.Length, references, document.Subject?.Digest, ArtifactType(document));
    }

    /// <exception cref="FormatException">The content is not the JSON of a manifest.</exception>
    public static ManifestDocument Parse(byte[] content)
    {
        try
        {
            return JsonSerializer.Deserialize(content, ManifestJson.Default.ManifestDocument)
                ?? throw new FormatException("the manifest is null");
        }
        catch (JsonException e)
        {
            throw new FormatException($"the manifest is not valid JSON: {e.Message}");
        }
    }

    // Programs would disagree about a document that is both a manifest and an index, so it is refused.
    private static IReadOnlyList<ContentReference> OfIndex(ManifestDocument document) =>
        document.Config is not null || document.Layers is not null
            ? throw new FormatException("an index cannot have a config or layers")
            : References("manifests", document.Manifests);

    private static IReadOnlyList<ContentReference> OfManifest(ManifestDocument document) =>
        document.Manifests is not null ? throw new FormatException("an image manifest cannot have manifests")
        : document.Config is null ? throw new FormatException("config is missing")
        : [.. References("config", [document.Config]), .. References("layers", document.Layers)];

    private static IReadOnlyList<ContentReference> References(string field, IReadOnlyList<Descriptor?>? descriptors) =>
        descriptors is null ? throw new FormatException($"{field} is missing")
        : [.. descriptors.Select((d, i) => Reference($"{field}[{i}]", d))];

    private static ContentReference Reference(string field, Descriptor? descriptor) =>
        descriptor is null ? throw new FormatException($"{field} is null")
        : descriptor.Size < 0 ? throw new FormatException($"{field} has the size {descriptor.Size}; expected 0 or more")
        : new ContentReference(descriptor.Digest, descriptor.Size, !IsForeign(descriptor.MediaType));

    private static bool IsForeign(string? mediaType) =>
        mediaType is not null && (mediaType.Contains(".nondistributable.", StringComparison.Ordinal)
            || mediaType.Contains(".foreign.", StringComparison.Ordinal));

    private static string? ArtifactType(ManifestDocument document) =>
        document.ArtifactType is { Length: > 0 } type ? type : document.Config?.MediaType;
}

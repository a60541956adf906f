using System.Text.Json.Serialization;

namespace Orchestrator.Oci;

/// <summary>Refers to content by its type, digest and size in bytes.</summary>
public sealed record Descriptor
{
    public string MediaType { get; init => field = value ?? ""; } = "";

    public required Digest Digest { get; init; }

    public required long Size { get; init; }

    public PlatformDescription? Platform { get; init; }

    public IReadOnlyDictionary<string, string>? Annotations { get; init; }
}

/// <summary>The platform of an entry in an index.</summary>
public sealed record PlatformDescription
{
    public string Os { get; init => field = value ?? ""; } = "";

    public string Architecture { get; init => field = value ?? ""; } = "";

    public string? Variant { get; init; }

    [JsonIgnore]
    public Platform Platform => new(Os, Architecture, Variant);
}

/// <summary>The manifest of an image for one platform. It lists the config and the layers, the lowest layer
/// first.</summary>
public sealed record Manifest : IJsonOnDeserialized
{
    public int SchemaVersion { get; init; } = 2;

    public string? MediaType { get; init; }

    public required Descriptor Config { get; init; }

    public required IReadOnlyList<Descriptor> Layers { get; init => field = value ?? []; }

    public IReadOnlyDictionary<string, string>? Annotations { get; init; }

    void IJsonOnDeserialized.OnDeserialized()
    {
        JsonNulls.Refuse(Config, "config");
        JsonNulls.RefuseItems(Layers, "layers");
    }
}

/// <summary>A list of manifests, usually one for each platform.</summary>
public sealed record ImageIndex : IJsonOnDeserialized
{
    public int SchemaVersion { get; init; } = 2;

    public string? MediaType { get; init; }

    public required IReadOnlyList<Descriptor> Manifests { get; init => field = value ?? []; }

    /// <summary>The platforms of the listed images. Attestations, which describe how an image was built, have the
    /// platform unknown/unknown and are left out.</summary>
    [JsonIgnore]
    public IReadOnlyList<Platform> Platforms => [.. Images.Select(m => m.Platform!.Platform).Distinct()];

    private IEnumerable<Descriptor> Images =>
        Manifests.Where(m => m.Platform is { Os: not ("" or "unknown") } && (m.MediaType.Length == 0 || MediaTypes.IsManifest(m.MediaType)));

    /// <summary>Returns the manifest for a platform, or null if there is none. An exact match comes first, and then a
    /// compatible platform. For arm64, the newest variant of arm comes last, as in Docker. A single entry without a
    /// platform is accepted, too.</summary>
    public Descriptor? Choose(Platform platform) =>
        Images.FirstOrDefault(m => m.Platform!.Platform == platform)
        ?? Images.FirstOrDefault(m => platform.Accepts(m.Platform!.Platform))
        ?? Images.Where(m => (platform.Architecture, m.Platform!.Architecture) is ("arm64", "arm"))
            .Where(m => m.Platform!.Os == platform.Os)
            .MaxBy(m => m.Platform!.Variant ?? "v7", StringComparer.Ordinal)
        ?? (Manifests is [{ Platform: null } only] ? only : null);

    void IJsonOnDeserialized.OnDeserialized() => JsonNulls.RefuseItems(Manifests, "manifests");
}

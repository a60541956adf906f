using System.Text.Json.Serialization;

namespace Orchestrator.Oci.Archives;

/// <summary>An image in the manifest.json that docker save writes. The paths are names of files in the
/// archive.</summary>
internal sealed record DockerSaveEntry : IJsonOnDeserialized
{
    [JsonPropertyName("Config")]
    public required string Config { get; init; }

    [JsonPropertyName("RepoTags")]
    public IReadOnlyList<string>? RepoTags { get; init => field = JsonNulls.Skip(value); }

    [JsonPropertyName("Layers")]
    public required IReadOnlyList<string> Layers { get; init => field = value ?? []; }

    void IJsonOnDeserialized.OnDeserialized()
    {
        JsonNulls.Refuse(Config, "Config");
        JsonNulls.RefuseItems(Layers, "Layers");
    }
}

[JsonSerializable(typeof(DockerSaveEntry[]))]
internal sealed partial class ArchiveJson : JsonSerializerContext;

using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Loading;

/// <summary>Writes a compose file that a program has made as YAML for people.</summary>
public static class ComposeText
{
    /// <param name="file">The file as JSON. Its dollar signs are doubled already, as in any compose file.</param>
    public static string Of(JsonObject file) => YamlWriter.Write((YamlMapping)Convert(file));

    private static YamlNode Convert(JsonNode? node) => node switch
    {
        JsonObject entries => new YamlMapping(
            default, [.. entries.Select(entry => new YamlEntry(entry.Key, default, Convert(entry.Value)))]),
        JsonArray items => new YamlSequence(default, [.. items.Select(Convert)]),
        // The writer doubles the dollar signs itself.
        JsonValue text when text.GetValueKind() == JsonValueKind.String =>
            new YamlScalar(default, text.GetValue<string>().Replace("$$", "$", StringComparison.Ordinal), plain: false),
        _ => new YamlScalar(default, node?.ToJsonString() ?? "null", plain: true),
    };
}

using System.Text.Json.Nodes;

namespace Orchestrator.DockerSpecs;

/// <summary>Writes values of a request as those of a compose file. Go's zero values become absent keys.</summary>
public static class ComposeValues
{
    public static JsonObject? Section(params (string Key, JsonNode? Value)[] entries) =>
        Json.Map(entries.Where(e => e.Value is not (null or JsonArray { Count: 0 } or JsonObject { Count: 0 })), e =>
            e.Key, e => e.Value)
            is { Count: > 0 } section ? section : null;

    public static JsonNode? Word(RequestJson value) => value.Text.Length > 0 ? Escape(value.Text) : null;

    public static JsonNode Words(RequestJson value) => Json.List(value.Texts.Select(Escape));

    public static JsonNode Pairs(IEnumerable<KeyValuePair<string, string>> pairs) =>
        Json.Map(pairs.OrderBy(pair => pair.Key, StringComparer.Ordinal), pair => pair.Key, pair => Escape(pair.Value));

    public static JsonNode? Count(RequestJson value) => value.Number != 0 ? value.Number : null;

    public static JsonNode? Octal(RequestJson mode) => mode.Number != 0 ? $"0{Convert.ToString(mode.Number, 8)}" : null;

    public static JsonNode? Switch(RequestJson value) => value.IsTrue ? true : null;

    public static JsonNode? Period(RequestJson value) => value.Milliseconds > 0 ? $"{value.Milliseconds}ms" : null;

    public static JsonNode Each(RequestJson list, Func<RequestJson, JsonObject?> write) =>
        Json.List(list.Items, item => write(item) ?? []);

    // The client has replaced the variables already.
    public static string Escape(string text) => text.Replace("$", "$$", StringComparison.Ordinal);
}

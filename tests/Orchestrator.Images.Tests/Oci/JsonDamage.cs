using System.Text;
using System.Text.Json.Nodes;

namespace Orchestrator.Tests.Oci;

/// <summary>Damages JSON documents. Most results are valid JSON, so they reach the code after the parser.</summary>
internal static class JsonDamage
{
    private static readonly string[] s_values =
    [
        "null", "null", "null", "[null]", "[]", "{}", "{\"a\": null}", "\"\"", "\"A B\"", "\"../..\"", "\"\\u0000\"",
        "-1", "0", "9223372036854775807", "1e99", "true",
    ];

    public static byte[] Apply(Random random, string json)
    {
        var root = JsonNode.Parse(json)!;
        var all = Descendants(root).ToList();
        var chosen = all[random.Next(all.Count)];
        var kind = random.Next(10);
        if (kind < 2 && chosen.Parent is JsonObject parent)
            parent.Remove(chosen.GetPropertyName());
        else if (kind < 9)
            Replace(chosen, JsonNode.Parse(s_values[random.Next(s_values.Length)]));
        var bytes = Encoding.UTF8.GetBytes(root.ToJsonString());
        if (kind == 9)
            bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
        return bytes;
    }

    private static void Replace(JsonNode old, JsonNode? value)
    {
        if (old.Parent is JsonArray list)
            list[old.GetElementIndex()] = value;
        else
            old.Parent![old.GetPropertyName()] = value;
    }

    private static IEnumerable<JsonNode> Descendants(JsonNode node) =>
        (node is JsonObject map ? map.Select(p => p.Value) : node as JsonArray ?? []).OfType<JsonNode>()
        .SelectMany(child => Descendants(child).Prepend(child));
}

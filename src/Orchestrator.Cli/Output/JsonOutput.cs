using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Output;

/// <summary>Converts protobuf messages to their canonical JSON for `-o json`. Field names are in camel case, 64-bit
/// numbers are strings, and default values are included.</summary>
internal static class JsonOutput
{
    private static readonly JsonFormatter s_formatter = new(JsonFormatter.Settings.Default.WithFormatDefaultValues(true));

    // Write each field on a separate line, because scripts use grep on the output.
    private static readonly JsonWriterOptions s_indented = new() { Indented = true, Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static JsonObject Of(IMessage message)
    {
        var json = JsonNode.Parse(Format(message))!.AsObject();
        MergePublished(json);
        return json;
    }

    public static string Line(IMessage message) => Format(message) + "\n";

    public static JsonArray List<T>(IEnumerable<T> items, Func<T, JsonNode> convert) => new([.. items.Select(convert)]);

    public static string Line(JsonNode node) => Write(node, s_indented with { Indented = false });

    public static string Text(JsonNode node) => Write(node, s_indented);

    private static string Write(JsonNode node, JsonWriterOptions options)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, options))
            node.WriteTo(writer);
        return System.Text.Encoding.UTF8.GetString(buffer.GetBuffer(), 0, (int)buffer.Length) + "\n";
    }

    private static string Format(IMessage message) => PrivatePaths.AsWrittenInJson(s_formatter.Format(message));

    // Messages have two fields for a published port, of which the second is for SCTP (see PortSpec.cs). Users get only
    // one field, because the second is only a detail of the stored format.
    private static void MergePublished(JsonNode? node)
    {
        if (node is JsonArray items)
            foreach (var item in items)
                MergePublished(item);
        if (node is not JsonObject fields)
            return;
        if (fields.Remove("publishedSctp", out var sctp) && sctp!.GetValue<int>() > 0)
            fields["published"] = sctp;
        foreach (var (_, value) in fields)
            MergePublished(value);
    }
}

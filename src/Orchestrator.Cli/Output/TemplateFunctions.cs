using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Orchestrator.Cli.Output;

/// <summary>The functions of a <see cref="Template"/>, with the meanings that they have in Go.</summary>
internal static partial class TemplateFunctions
{
    public static JsonNode? Call(string name, List<JsonNode?> values) => (name, values) switch
    {
        ("json", [var value]) => value is null ? "null" : JsonOutput.Line(value).TrimEnd('\n'),
        ("len", [var value]) => Count(value),
        ("index", [var value, .. var keys]) => keys.Aggregate(value, Index),
        ("join", [JsonArray list, var separator]) => string.Join(Print(separator), list.Select(Print)),
        ("split", [var text, var separator]) => DockerJson.List(Print(text).Split(Print(separator))),
        ("lower", [var text]) => Print(text).ToLowerInvariant(),
        ("upper", [var text]) => Print(text).ToUpperInvariant(),
        ("print", _) => string.Concat(values.Select(Print)),
        ("println", _) => string.Join(' ', values.Select(Print)) + "\n",
        ("printf", [var format, .. var rest]) => Fill(Print(format), new Queue<JsonNode?>(rest)),
        ("eq", [var first, _, ..]) => values.Skip(1).Any(other => Print(other) == Print(first)),
        ("ne", [var first, var second]) => Print(first) != Print(second),
        ("not", [var value]) => !IsTrue(value),
        ("and", [_, ..]) => values.FirstOrDefault(value => !IsTrue(value), values[^1]),
        ("or", [_, ..]) => values.FirstOrDefault(IsTrue, values[^1]),
        _ => throw Template.Refuse(
            $"there is no function {name} for {values.Count} values; there are json, len, index, join, split, lower, "
            + "upper, print, println, printf, eq, ne, not, and, or"),
    };

    public static string Print(JsonNode? value) => value switch
    {
        null => "<no value>",
        JsonValue text when text.TryGetValue<string>(out var plain) => plain,
        JsonArray list => $"[{string.Join(' ', list.Select(Print))}]",
        JsonObject map => $"map[{string.Join(' ', map.Select(pair => $"{pair.Key}:{Print(pair.Value)}"))}]",
        _ => value.ToJsonString(),
    };

    public static bool IsTrue(JsonNode? value) =>
        value is not null && value.ToJsonString() is not ("false" or "0" or "\"\"" or "[]" or "{}");

    public static bool TryFind(JsonNode? parent, string name, out JsonNode? child)
    {
        child = null;
        if (parent is not JsonArray list)
            return (parent as JsonObject)?.TryGetPropertyValue(name, out child) == true;
        var exists = int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            && index < list.Count;
        child = exists ? list[index] : null;
        return exists;
    }

    private static int Count(JsonNode? value) =>
        (value as JsonArray)?.Count ?? (value as JsonObject)?.Count ?? (value is null ? 0 : Print(value).Length);

    // A missing key of a map, such as a label, is empty.
    private static JsonNode? Index(JsonNode? parent, JsonNode? key) =>
        TryFind(parent, Print(key), out var child) ? child
        : parent is JsonObject ? "" : throw new RefusedException($"--format: index finds no {Print(key)}");

    private static string Fill(string format, Queue<JsonNode?> values) => Verb().Replace(format, verb =>
    {
        if (verb.Value == "%%")
            return "%";
        var text = Print(values.TryDequeue(out var value) ? value : throw Template.Refuse("printf lacks a value"));
        int Number(string group) => int.Parse($"0{verb.Groups[group].Value}", CultureInfo.InvariantCulture);
        text = verb.Groups["most"].Success ? string.Concat(text.Take(Number("most"))) : text;
        text = verb.Value[^1] == 'q' ? Print(Call("json", [text])) : text;
        return verb.Value[1] == '-' ? text.PadRight(Number("width")) : text.PadLeft(Number("width"));
    });

    [GeneratedRegex(@"%%|%-?(?<width>[0-9]{0,3})(\.(?<most>[0-9]{1,3}))?[sdvqt]")]
    private static partial Regex Verb();
}

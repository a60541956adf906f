using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Orchestrator.Cli.Output;

/// <summary>Evaluates the actions of a <see cref="Template"/>, such as <c>index .Ports "80/tcp" | json</c>.</summary>
/// <param name="Dot">The value at which a path begins.</param>
internal sealed partial record TemplateScope(JsonNode? Dot, IEnumerable<string> Labels)
{
    private const int MaxWords = 200;

    /// <summary>True in a condition, for which a missing field is false.</summary>
    public bool IsLenient { get; init; }

    private ImmutableDictionary<string, JsonNode?> Variables { get; init; } = [];

    public TemplateScope With(string name, JsonNode? value) => this with { Variables = Variables.SetItem(name, value) };

    public JsonNode? Evaluate(string action)
    {
        var words = new Queue<string>(Word().Matches(action).Select(match => match.Value));
        var value = words.Count <= MaxWords ? ReadPipeline(words) : throw Template.Refuse("an action is too long");
        return words.Count == 0 ? value : throw Template.Refuse($"{{{{{action}}}}} has a ) too many");
    }

    private JsonNode? ReadPipeline(Queue<string> words)
    {
        var value = ReadCall(words, []);
        while (words.TryPeek(out var word) && word == "|" && words.TryDequeue(out _))
            value = ReadCall(words, [value]);
        return value;
    }

    private JsonNode? ReadCall(Queue<string> words, List<JsonNode?> piped)
    {
        var name = words.TryPeek(out var first) && first is ".Label" or [>= 'a' and <= 'z', ..]
            && first is not ("true" or "false" or "nil") ? words.Dequeue() : null;
        var values = new List<JsonNode?>();
        while (words.TryPeek(out var word) && word is not ("|" or [')', ..]))
            values.Add(ReadValue(words));
        values.AddRange(piped);
        return (name, values) switch
        {
            (null, [var only]) => only,
            (null, _) => throw Template.Refuse("expected one value, or a function with its values"),
            (".Label", [var label]) => Labels.Select(pair => pair.Split('=', 2))
                .FirstOrDefault(pair => pair[0] == TemplateFunctions.Print(label))?.ElementAtOrDefault(1) ?? "",
            _ => TemplateFunctions.Call(name, values),
        };
    }

    private JsonNode? ReadValue(Queue<string> words)
    {
        var word = words.Dequeue();
        switch (word[0])
        {
            case '(':
                var inner = ReadPipeline(words);
                return words.TryDequeue(out var end) ? Follow(inner, end[1..])
                    : throw Template.Refuse("a ) is missing");
            case '.':
                return Follow(Dot, word);
            case '$':
                var name = word.Split('.')[0];
                return Variables.TryGetValue(name, out var variable) ? Follow(variable, word[name.Length..])
                    : throw Template.Refuse($"there is no variable {name}");
            default:
                return word is ['`', .. var raw, '`'] ? raw : word == "nil" ? null : ReadConstant(word);
        }
    }

    private static JsonNode? ReadConstant(string word)
    {
        try
        {
            return JsonNode.Parse(word);
        }
        catch (JsonException)
        {
            throw Template.Refuse($"{word} is no field, text or number; a field begins with a dot");
        }
    }

    private JsonNode? Follow(JsonNode? start, string path) =>
        path.Split('.', StringSplitOptions.RemoveEmptyEntries).Aggregate(start, (parent, name) =>
            TemplateFunctions.TryFind(parent, name, out var child) || IsLenient ? child
                : throw new RefusedException($"--format: there is no {name} in {path}"
                    + (parent is JsonObject map ? $"; it has {string.Join(", ", map.Select(pair => pair.Key))}" : "")));

    [GeneratedRegex("""
        "(?:\\.|[^"\\])*"|`[^`]*`|[(|]|\)[\w.]*|[^\s()|]+
        """)]
    private static partial Regex Word();
}

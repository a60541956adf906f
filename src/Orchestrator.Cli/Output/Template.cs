using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Orchestrator.Cli.Output;

/// <summary>Renders the Go templates that Docker's <c>--format</c> takes: text, actions, and the blocks <c>range</c>,
/// <c>if</c> and <c>with</c>.</summary>
internal sealed partial class Template
{
    private const int MaxDepth = 20;

    private readonly string[] _pieces;
    private readonly List<Part> _parts;
    private int _next;

    /// <exception cref="RefusedException">The template is invalid.</exception>
    public Template(string text)
    {
        // Pieces with an odd index are actions.
        _pieces = Action().Split(text == "json" ? "{{json .}}" : text);
        _parts = ReadParts(0);
        if (_next < _pieces.Length)
            throw Refuse($"{{{{{_pieces[_next]}}}}} belongs to no range, if or with");
    }

    /// <exception cref="RefusedException">The template is invalid, or names a missing field.</exception>
    public static string Render(string template, JsonNode value) => new Template(template).Render(value, []);

    public static RefusedException Refuse(string reason) => new RefusedException($"--format: {reason}", ExitCode.Usage);

    /// <param name="labels">The NAME=VALUE pairs for <c>.Label</c>.</param>
    public string Render(JsonNode value, IEnumerable<string> labels)
    {
        var text = new StringBuilder();
        Write(_parts, new TemplateScope(value, labels).With("$", value), text);
        return text.ToString();
    }

    private static void Write(List<Part> parts, TemplateScope scope, StringBuilder text)
    {
        foreach (var part in parts)
            if (part.Kind is "text" or "action")
                text.Append(part.Kind == "text" ? part.Text : TemplateFunctions.Print(scope.Evaluate(part.Text)));
            else
                WriteBlock(part, scope, text);
    }

    private static void WriteBlock(Part block, TemplateScope scope, StringBuilder text)
    {
        var sides = block.Text.Split(":=", 2);
        var value = (scope with { IsLenient = block.Kind != "range" }).Evaluate(sides[^1]);
        var names = sides.Length == 1 ? [] : sides[0].Split(',', StringSplitOptions.TrimEntries);
        if (!TemplateFunctions.IsTrue(value))
        {
            Write(block.Otherwise, scope, text);
            return;
        }
        foreach (var (key, item) in block.Kind == "range" ? ItemsOf(value!) : [(null, value)])
        {
            var inner = block.Kind == "if" ? scope : scope with { Dot = item };
            inner = names.Length > 0 ? inner.With(names[^1], item) : inner;
            Write(block.Body, names.Length > 1 ? inner.With(names[0], key) : inner, text);
        }
    }

    private static IEnumerable<(JsonNode? Key, JsonNode? Item)> ItemsOf(JsonNode value) => value switch
    {
        JsonArray list => list.Select((item, index) => ((JsonNode?)index, item)),
        JsonObject map => map.OrderBy(pair => pair.Key, StringComparer.Ordinal)
            .Select(pair => ((JsonNode?)pair.Key, pair.Value)),
        _ => throw Refuse("range needs a list or a map"),
    };

    private List<Part> ReadParts(int depth)
    {
        var parts = new List<Part>();
        while (_next < _pieces.Length && (_next % 2 == 0 || _pieces[_next].Split(' ')[0] is not ("end" or "else")))
            parts.Add(_next++ % 2 == 1 ? ReadAction(_pieces[_next - 1], depth) : ReadText(_pieces[_next - 1]));
        return parts;
    }

    private static Part ReadText(string text) => text.Contains("{{", StringComparison.Ordinal)
        ? throw Refuse("a {{ is not closed")
        : new Part("text", text.Replace("\\t", "\t", StringComparison.Ordinal)
            .Replace("\\n", "\n", StringComparison.Ordinal), [], []);

    private Part ReadAction(string action, int depth)
    {
        if (action.Split(' ', 2) is not [("range" or "if" or "with") and var kind, var subject])
            return new Part("action", action, [], []);
        var body = depth < MaxDepth ? ReadParts(depth + 1) : throw Refuse("the blocks are nested too deeply");
        var end = ReadEnd(kind);
        if (end.Split(' ', 2) is ["else", var chained])
            return new Part(kind, subject, body, [ReadAction(chained, depth + 1)]);
        var otherwise = end == "else" ? ReadParts(depth + 1) : [];
        return end == "end" || ReadEnd(kind) == "end" ? new Part(kind, subject, body, otherwise)
            : throw Refuse($"{kind} has a second else");
    }

    private string ReadEnd(string kind) =>
        _next < _pieces.Length ? _pieces[_next++] : throw Refuse($"{kind} has no {{{{end}}}}");

    [GeneratedRegex(@"(?:\s*\{\{-\s|\{\{)\s*(.*?)\s*(?:\s-\}\}\s*|\}\})", RegexOptions.Singleline)]
    private static partial Regex Action();

    private sealed record Part(string Kind, string Text, List<Part> Body, List<Part> Otherwise);
}

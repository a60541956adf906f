using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.RegularExpressions;

namespace Orchestrator.Model.Templating;

/// <summary>Text with the placeholders of Docker Swarm's templates. Other parts of Go's template language are not
/// supported.</summary>
public sealed partial class TextTemplate
{
    /// <summary>The placeholders that describe a replica and its node.</summary>
    public const string Fields =
        "{{.Service.ID}}, {{.Service.Name}}, {{index .Service.Labels \"NAME\"}}, {{.Node.ID}}, {{.Node.Hostname}}, "
        + "{{.Node.Platform.OS}}, {{.Node.Platform.Architecture}}, {{.Task.ID}}, {{.Task.Name}}, {{.Task.Slot}}";

    private const int ShownMost = 60;
    private const string Open = "{{", Close = "}}";

    private static readonly string[] s_fields =
    [
        ".Service.ID", ".Service.Name", ".Node.ID", ".Node.Hostname", ".Node.Platform.OS",
        ".Node.Platform.Architecture", ".Task.ID", ".Task.Name", ".Task.Slot",
    ];

    // Texts and placeholders alternate. The first and the last part are texts.
    private readonly List<string> _texts = [];
    private readonly List<Placeholder> _placeholders = [];
    private readonly StringBuilder _pending = new();

    public IReadOnlyList<Placeholder> Placeholders => _placeholders;

    public static bool IsTemplate(string text) => text.Contains(Open, StringComparison.Ordinal);

    /// <param name="text">All text outside placeholders stays as it is.</param>
    /// <param name="inFile">True to accept env, secret and config as well, which only files have.</param>
    /// <param name="template">The template, or null if there is an error.</param>
    /// <param name="error">The unknown part, and the position where it begins.</param>
    internal static bool TryParse(
        string text, bool inFile, [NotNullWhen(true)] out TextTemplate? template,
        [NotNullWhen(false)] out TemplateError? error)
    {
        var parsed = new TextTemplate();
        error = parsed.Read(text, inFile);
        template = error is null ? parsed : null;
        return error is null;
    }

    /// <summary>Returns the text with its values. It ends after the first value that makes it longer than
    /// <paramref name="maxLength"/>, because a short template can repeat a large value many times.</summary>
    public string Render(Func<Placeholder, string> value, int maxLength)
    {
        var (all, values) = (new StringBuilder(), new Dictionary<Placeholder, string>());
        for (var i = 0; i < _placeholders.Count; i++)
        {
            var each = _placeholders[i];
            all.Append(_texts[i]).Append(values.TryGetValue(each, out var known) ? known : values[each] = value(each));
            if (all.Length > maxLength)
                return all.ToString();
        }
        return all.Append(_texts[^1]).ToString();
    }

    /// <summary>Returns the text with the same word in place of each placeholder.</summary>
    public string Sample(string word) => string.Join(word, _texts);

    private TemplateError? Read(string text, bool inFile)
    {
        var (at, trims) = (0, false);
        while (text.IndexOf(Open, at, StringComparison.Ordinal) is var open and >= 0)
        {
            var close = EndOf(text, open + Open.Length);
            if (close < 0)
                return new TemplateError(open, "{{ is not closed by }}");
            var inside = text[(open + Open.Length)..close];
            var left = inside.StartsWith("- ", StringComparison.Ordinal);
            var right = inside.EndsWith(" -", StringComparison.Ordinal);
            _pending.Append(Trimmed(text[at..open], trims, left));
            if (!Take(inside[(left ? 1 : 0)..(right ? ^1 : ^0)].Trim(), inFile))
                return new TemplateError(open, $"{{{{{Shown(inside)}}}}} is not understood");
            (at, trims) = (close + Close.Length, right);
        }
        _pending.Append(Trimmed(text[at..], trims, false));
        _texts.Add(_pending.ToString());
        return null;
    }

    // Braces in quotes do not end the placeholder, because {{"{{"}} is the way to write two braces.
    private static int EndOf(string text, int at)
    {
        for (var quote = '\0'; at < text.Length; at++)
        {
            if (quote != '\0')
                quote = text[at] == quote ? '\0' : quote;
            else if (text[at] is '"' or '`')
                quote = text[at];
            else if (text.AsSpan(at).StartsWith(Close, StringComparison.Ordinal))
                return at;
        }
        return -1;
    }

    private bool Take(string text, bool inFile)
    {
        if (Quoted().Match(text) is { Success: true } quoted)
        {
            _pending.Append(quoted.Groups["text"].Value);
            return true;
        }
        if (Parse(text) is not { } placeholder || (placeholder.IsOfFile && !inFile))
            return false;
        _texts.Add(_pending.ToString());
        _pending.Clear();
        _placeholders.Add(placeholder);
        return true;
    }

    private static string Trimmed(string text, bool start, bool end) => (start, end) switch
    {
        (true, true) => text.Trim(),
        (true, false) => text.TrimStart(),
        (false, true) => text.TrimEnd(),
        _ => text,
    };

    private static Placeholder? Parse(string text)
    {
        if (s_fields.Contains(text))
            return new Placeholder(text, "");
        var match = Call().Match(text);
        if (!match.Success)
            return null;
        var call = new Placeholder(match.Groups["word"].Value, match.Groups["argument"].Value);
        return !match.Groups["filter"].Success ? call : call.IsOfFile ? call with { IsForUrl = true } : null;
    }

    private static string Shown(string text) => text.Length <= ShownMost ? text : text[..ShownMost] + "...";

    [GeneratedRegex(
        """^(?<word>env|secret|config|index\s+\.Service\.Labels)\s*(?:"(?<argument>[^"\\]+)"|`(?<argument>[^`]+)`)"""
        + @"(?<filter>\s*\|\s*urlquery)?\z",
        RegexOptions.CultureInvariant)]
    private static partial Regex Call();

    [GeneratedRegex("""^(?:"(?<text>[^"\\]*)"|`(?<text>[^`]*)`)\z""", RegexOptions.CultureInvariant)]
    private static partial Regex Quoted();
}

/// <param name="Word">The field or function, such as ".Service.Name", "index .Service.Labels", "env", "secret" or
/// "config".</param>
/// <param name="Argument">The name in quotes, which only "index .Service.Labels", "env", "secret" and "config"
/// have.</param>
public readonly record struct Placeholder(string Word, string Argument)
{
    /// <summary>True if the filter <c>urlquery</c> follows.</summary>
    public bool IsForUrl { get; init; }

    internal bool IsOfFile => Word is "env" or "secret" or "config";
}

/// <param name="At">The index of the placeholder's first character.</param>
/// <param name="Message">The problem with the placeholder.</param>
internal sealed record TemplateError(int At, string Message);

using System.Text;

namespace Orchestrator.Compose.Interpolation;

/// <summary>
/// The result of expanding the variables in a text. <see cref="Error"/> is null if there was no error.
/// <see cref="Unset"/> lists variables that are not set and were replaced by an empty text.
/// </summary>
internal sealed record Expansion(string Value, string? Error, IReadOnlyList<string> Unset)
{
    /// <summary>The variables that the text needs, including a required one that has caused the error.</summary>
    public IReadOnlyList<string> Missing { get; init; } = [];

    /// <summary>The variables that are set, but empty.</summary>
    public IReadOnlyList<string> Empty { get; init; } = [];
}

/// <summary>
/// Expands variables: <c>$V ${V} ${V:-d} ${V-d} ${V:?e} ${V?e} ${V:+r} ${V+r}</c>, where the texts d, e and r may
/// contain variables. <c>$$</c> becomes a single dollar sign. A dollar sign before any other text stays as it is. The
/// values of variables are not expanded again.
/// </summary>
internal sealed class Template
{
    private const int MaxNesting = 16;

    private readonly string _text;
    private readonly Func<string, string?> _lookup;
    private readonly List<string> _unset = [], _required = [], _empty = [];
    private int _at;
    private string? _error;

    private Template(string text, Func<string, string?> lookup)
    {
        _text = text;
        _lookup = lookup;
    }

    public static Expansion Expand(string text, Func<string, string?> lookup)
    {
        if (!text.Contains('$', StringComparison.Ordinal))
            return new Expansion(text, null, []);
        var template = new Template(text, lookup);
        var value = template.ReadText(nesting: 0, live: true);
        return new Expansion(value, template._error, template._unset)
        {
            Missing = [.. template._unset, .. template._required], Empty = template._empty,
        };
    }

    public static bool IsName(string text) => text.Length > 0 && NameLength(text, 0) == text.Length;

    // Reads text and expands its variables. <c>live</c> is false for text that will not be used, such as the default of
    // a variable that is set. In such text, a missing variable is no error.
    private string ReadText(int nesting, bool live)
    {
        var result = new StringBuilder();
        // A default value such as {"a":1} contains braces itself, so open braces are counted to find the end.
        var open = 0;
        while (_error is null && _at < _text.Length && !(nesting > 0 && open == 0 && _text[_at] == '}'))
        {
            open += _text[_at] == '{' ? 1 : _text[_at] == '}' ? -1 : 0;
            if (_text[_at] == '$')
                result.Append(ReadDollar(nesting, live));
            else
                result.Append(_text[_at++]);
        }
        return result.ToString();
    }

    private string ReadDollar(int nesting, bool live)
    {
        var start = _at++;
        if (TrySkip("$"))
            return "$";
        if (TrySkip("{"))
            return ReadBraced(start, nesting, live);
        return ReadName() is { } name ? ValueOf(name, live) : "$";
    }

    private string ReadBraced(int start, int nesting, bool live)
    {
        if (nesting == MaxNesting)
            return Fail($"variables are nested deeper than {MaxNesting} levels");
        if (ReadName() is not { } name)
            return Fail(
                $"\"{Excerpt(start)}\" is not the name of a variable; write ${{NAME}}, or $$ if you mean a dollar "
                + "sign");
        var value = ReadModifier(start, name, nesting, live);
        if (_error is null && !TrySkip("}"))
            return Fail($"\"{Excerpt(start)}\" has no closing }}; add it, or write $$ if you mean a dollar sign");
        return value;
    }

    private string ReadModifier(int start, string name, int nesting, bool live)
    {
        if (_at >= _text.Length || _text[_at] == '}')
            return ValueOf(name, live);
        var emptyCounts = TrySkip(":");
        var sign = _at < _text.Length ? _text[_at++] : '\0';
        var value = _lookup(name);
        var isSet = emptyCounts ? !string.IsNullOrEmpty(value) : value is not null;
        if (live && value is "")
            _empty.Add(name);
        switch (sign)
        {
            case '-':
                var fallback = ReadText(nesting + 1, live && !isSet);
                return isSet ? value! : fallback;
            case '+':
                var replacement = ReadText(nesting + 1, live && isSet);
                return isSet ? replacement : "";
            case '?':
                var message = ReadText(nesting + 1, live && !isSet);
                if (live && !isSet)
                    _required.Add(name);
                return isSet || !live ? value ?? "" : Fail(Missing(name, emptyCounts && value is not null, message));
            default:
                return Fail(
                    $"\"{Excerpt(start)}\" is not a supported form of a variable; write ${{V}}, ${{V:-default}}, "
                    + "${V:?error} or ${V:+replacement}, the last three also without the colon");
        }
    }

    private static string Missing(string name, bool empty, string message) =>
        $"the variable {name} is required but {(empty ? "empty" : "not set")}{(message.Length == 0 ? "" : $": {message}")}";

    private string ValueOf(string name, bool live)
    {
        var value = _lookup(name);
        if (live && string.IsNullOrEmpty(value))
            (value is null ? _unset : _empty).Add(name);
        return value ?? "";
    }

    private string? ReadName()
    {
        var length = NameLength(_text, _at);
        _at += length;
        return length == 0 ? null : _text.Substring(_at - length, length);
    }

    private static int NameLength(string text, int from)
    {
        var to = from;
        while (to < text.Length && (char.IsAsciiLetter(text[to]) || text[to] == '_' || (to > from && char.IsAsciiDigit(text[to]))))
            to++;
        return to - from;
    }

    private bool TrySkip(string expected)
    {
        var taken = string.CompareOrdinal(_text, _at, expected, 0, expected.Length) == 0;
        _at += taken ? expected.Length : 0;
        return taken;
    }

    private string Fail(string error)
    {
        _error ??= error;
        return "";
    }

    private string Excerpt(int start)
    {
        var end = _text.IndexOf('}', start);
        var excerpt = end < 0 ? _text[start..] : _text[start..(end + 1)];
        return excerpt.Length <= 40 ? excerpt : excerpt[..40] + "...";
    }
}

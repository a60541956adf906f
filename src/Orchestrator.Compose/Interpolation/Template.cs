using System.Text;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Interpolation;

/// <summary>
/// Expands variables: <c>$V ${V} ${V:-d} ${V-d} ${V:?e} ${V?e} ${V:+r} ${V+r}</c>, where the texts d, e and r may
/// contain variables. <c>$$</c> becomes a single dollar sign. A dollar sign before any other text stays as it is. The
/// values of variables are not expanded again. No error quotes the text, because it may be a password.
/// </summary>
internal sealed class Template
{
    private const int MaxNesting = 16;

    private readonly string _text;
    private readonly Func<string, string?> _lookup;
    private readonly Action<long> _spend;
    private readonly List<Gap> _gaps = [];
    private readonly List<(string Name, string Value)> _used = [];
    private readonly List<VariableUse> _uses = [];
    private int _at;
    private string? _error, _required;

    private Template(string text, Func<string, string?> lookup, Action<long> spend)
    {
        _text = text;
        _lookup = lookup;
        _spend = spend;
    }

    /// <param name="spend">Gets the length of each value before it is inserted.</param>
    public static Expansion Expand(string text, Func<string, string?> lookup, Action<long> spend)
    {
        if (!text.Contains('$', StringComparison.Ordinal))
            return new Expansion(text, null);
        var template = new Template(text, lookup, spend);
        var value = template.ReadText(nesting: 0, live: true);
        return new Expansion(value, template._error)
        {
            Gaps = template._gaps, Used = template._used, Required = template._required,
        };
    }

    /// <summary>Lists the variables that a text names, also in the defaults of others.</summary>
    public static IEnumerable<VariableUse> ListUses(string text)
    {
        var template = new Template(text, _ => null, _ => { });
        template.ReadText(nesting: 0, live: false);
        return template._uses;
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
            if (_text[_at] != '$')
            {
                result.Append(_text[_at++]);
                continue;
            }
            var value = ReadDollar(nesting, live);
            _spend(value.Length);
            result.Append(value);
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
        var isInWord = start > 0 && char.IsAsciiLetterOrDigit(_text[start - 1]);
        return ReadName() is { } name
            ? ValueOf(new Gap(name, IsSet: false) { IsBare = true, IsInWord = isInWord }, live) : "$";
    }

    private string ReadBraced(int start, int nesting, bool live)
    {
        if (nesting == MaxNesting)
            return Fail($"variables are nested deeper than {MaxNesting} levels");
        if (ReadName() is not { } name)
            return Fail(start, "has no name of a variable; write ${NAME}");
        var value = ReadModifier(start, name, nesting, live);
        return _error is null && !TrySkip("}") ? Fail(start, "has no closing }; add it") : value;
    }

    private string ReadModifier(int start, string name, int nesting, bool live)
    {
        var gap = new Gap(name, IsSet: false);
        if (_at >= _text.Length || _text[_at] == '}')
            return ValueOf(gap, live && _at < _text.Length);
        var emptyCounts = TrySkip(":");
        var sign = _at < _text.Length ? _text[_at++] : '\0';
        var value = _lookup(name);
        var isSet = emptyCounts ? !string.IsNullOrEmpty(value) : value is not null;
        if (sign is not ('-' or '+' or '?'))
            return Fail(start, "begins no supported form of a variable; write ${V}, ${V:-default}, ${V:?error} or "
                + "${V:+replacement}, the last three also without the colon");
        var from = _at;
        var word = ReadText(nesting + 1, live && isSet == (sign == '+'));
        _uses.Add(new VariableUse(name, sign, _text[from.._at]));
        if (sign == '+')
            return isSet ? word : "";
        // With an empty default, the author allows an empty value.
        if (isSet)
            return ValueOf(gap, live && !(value is "" && sign == '-' && _at == from));
        if (sign == '-' || !live)
            return word;
        _required = name;
        return Fail(Missing(name, value is not null, word));
    }

    private static string Missing(string name, bool empty, string message) =>
        $"the variable {name} is required but {(empty ? "empty" : "not set")}{(message.Length == 0 ? "" : $": {message}")}";

    private string ValueOf(Gap variable, bool live)
    {
        var value = _lookup(variable.Name);
        _uses.Add(new VariableUse(variable.Name, default, ""));
        if (live && string.IsNullOrEmpty(value))
            _gaps.Add(variable with { IsSet = value is not null });
        else if (live)
            _used.Add((variable.Name, value!));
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

    private string Fail(int start, string problem) =>
        Fail($"the ${{ at character {start + 1} {problem}, or write $$ if you mean a dollar sign");
}

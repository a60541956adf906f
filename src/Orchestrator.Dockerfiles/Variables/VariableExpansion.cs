using System.Text;

namespace Orchestrator.Dockerfiles.Variables;

/// <summary>Replaces variables, and removes quotes and escapes as a shell does.</summary>
internal sealed class VariableExpansion
{
    private const int MaxLength = 1 << 20;
    private const int MaxDepth = 50;

    private readonly string _text;
    private readonly char _escape;
    private readonly bool _removesQuotes;
    private readonly Func<string, string?> _variables;
    private int _at;
    private int _depth;

    private VariableExpansion(string text, char escape, bool removesQuotes, Func<string, string?> variables)
    {
        _text = text;
        _escape = escape;
        _removesQuotes = removesQuotes;
        _variables = variables;
    }

    private bool IsAtEnd => _at >= _text.Length;

    /// <param name="variables">Returns null for an unknown name.</param>
    /// <exception cref="FormatException">The text is malformed, or a required variable is missing.</exception>
    public static string Word(string text, char escape, Func<string, string?> variables) =>
        new VariableExpansion(text, escape, true, variables).ReadUntil('\0', false);

    /// <summary>Replaces the variables in a here-document, and keeps its quotes.</summary>
    /// <exception cref="FormatException">The text is malformed, or a required variable is missing.</exception>
    public static string Document(string text, Func<string, string?> variables) =>
        new VariableExpansion(text, '\\', false, variables).ReadUntil('\0', false);

    /// <param name="end">The character that ends the text; 0 for the end of the text.</param>
    /// <param name="keepsEscapes">True for patterns, because their own parser evaluates the escapes.</param>
    private string ReadUntil(char end, bool keepsEscapes)
    {
        var result = new StringBuilder();
        while (!IsAtEnd)
        {
            var c = _text[_at++];
            if (c == end && end != '\0')
                return result.ToString();
            if (c == '$')
                result.Append(Variable());
            else if (_removesQuotes && c == '\'')
                result.Append(SingleQuoted());
            else if (_removesQuotes && c == '"')
                AppendDoubleQuoted(result, keepsEscapes);
            else if (c == _escape)
                AppendEscaped(result, keepsEscapes);
            else
                result.Append(c);
            CheckLength(result);
        }
        return end == '\0' ? result.ToString() : throw Missing(end);
    }

    private void AppendEscaped(StringBuilder result, bool keepsEscapes)
    {
        if (keepsEscapes)
            result.Append(_escape);
        if (!IsAtEnd)
            result.Append(_text[_at++]);
    }

    private string SingleQuoted()
    {
        var end = _text.IndexOf('\'', _at);
        var start = _at;
        _at = end + 1;
        return end >= 0 ? _text[start..end] : throw Missing('\'');
    }

    private void AppendDoubleQuoted(StringBuilder result, bool keepsEscapes)
    {
        while (!IsAtEnd)
        {
            var c = _text[_at++];
            if (c == '"')
                return;
            if (c == '$')
                result.Append(Variable());
            else if (c == _escape && !IsAtEnd && (_text[_at] is '"' or '$' || _text[_at] == _escape))
                AppendEscaped(result, keepsEscapes);
            else
                result.Append(c);
            CheckLength(result);
        }
        throw Missing('"');
    }

    /// <summary>Reads a variable. The position is after the "$".</summary>
    private string Variable()
    {
        if (IsAtEnd || _text[_at] != '{')
            return Name() is { Length: > 0 } plain ? _variables(plain) ?? "" : "$";
        var start = _at++;
        if (++_depth > MaxDepth)
            throw new FormatException($"more than {MaxDepth} variables are nested in each other; use fewer levels");
        var name = Name();
        if (name.Length == 0 || IsAtEnd)
            throw new FormatException($"\"${Shown(start)}\" is malformed; expected a form such as ${{NAME}}");
        var value = Modified(start, name, _variables(name));
        _depth--;
        return value;
    }

    private string Modified(int start, string name, string? value)
    {
        var modifier = _text[_at++];
        if (modifier == ':' && !IsAtEnd && _text[_at] is '-' or '+' or '?')
        {
            modifier = _text[_at++];
            value = value is "" ? null : value;
        }
        var word = modifier is '-' or '+' or '?' ? ReadUntil('}', false) : "";
        return modifier switch
        {
            '}' => value ?? "",
            '-' => value ?? word,
            '+' => value is null ? "" : word,
            '?' => Required(name, value, word),
            '#' or '%' => Trimmed(value ?? "", modifier, ReadUntil('}', true)),
            '/' => Replaced(value ?? ""),
            _ => throw new FormatException($"\"${Shown(start)}\" is malformed; expected one of these after the name: "
                + "} :- - :+ + :? ? # ## % %% / //"),
        };
    }

    private static string Required(string name, string? value, string message) =>
        value ?? throw new FormatException(
            $"the variable {name} is required: {(message.Length > 0 ? message : "it is not set")}");

    private static string Trimmed(string value, char side, string pattern)
    {
        var isLongest = pattern.Length > 0 && pattern[0] == side;
        var glob = new ShellPattern(isLongest ? pattern[1..] : pattern);
        return side == '#' ? glob.TrimStart(value, isLongest) : glob.TrimEnd(value, isLongest);
    }

    private string Replaced(string value)
    {
        var replacesAll = !IsAtEnd && _text[_at] == '/';
        if (replacesAll)
            _at++;
        var pattern = ReadUntil('/', true);
        var replacement = ReadUntil('}', true);
        return new ShellPattern(pattern).Replace(value, replacement, replacesAll, CheckLength);
    }

    /// <summary>Reads a name, the number of an argument, or one of the shell's special characters.</summary>
    private string Name()
    {
        var start = _at;
        if (!IsAtEnd && "@*#?-$!".Contains(_text[_at], StringComparison.Ordinal))
            _at++;
        else if (!IsAtEnd && char.IsAsciiDigit(_text[_at]))
            Skip(char.IsAsciiDigit);
        else
            Skip(c => char.IsLetterOrDigit(c) || c == '_');
        return _text[start.._at];
    }

    private void Skip(Func<char, bool> isPart)
    {
        while (!IsAtEnd && isPart(_text[_at]))
            _at++;
    }

    /// <summary>Returns the variable as the text contains it, for error messages.</summary>
    private string Shown(int start)
    {
        var end = _text.IndexOf('}', start) is >= 0 and var brace ? brace + 1 : _text.Length;
        return _text[start..Math.Min(end, start + 40)];
    }

    private static void CheckLength(StringBuilder result)
    {
        if (result.Length > MaxLength)
            throw new FormatException($"the value is longer than {MaxLength} characters after variables are replaced");
    }

    private FormatException Missing(char end) =>
        new($"no closing {end} in \"{(_text.Length > 80 ? _text[..80] + "..." : _text)}\"");
}

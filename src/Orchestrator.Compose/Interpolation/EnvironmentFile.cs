using System.Buffers;
using System.Text;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Interpolation;

/// <summary>
/// Reads <c>.env</c> and <c>env_file</c>, with a variable <c>NAME=value</c> in each line. Text in '...' is literal, and
/// text in "..." may have escapes. Both may span lines. A # begins a comment at the start of a line, or after a space
/// in a value. Variables are expanded except in '...'. A name without = gets its value from the environment. With the
/// option <c>format: raw</c>, everything after = is literal.
/// </summary>
internal sealed class EnvironmentFile
{
    private static readonly SearchValues<char> s_notInNames = SearchValues.Create(" \t\"'$\0");

    private readonly string _text;
    private readonly Func<string, string?> _lookup;
    private readonly Report _report;
    private readonly IReadOnlyDictionary<string, string>? _earlier;
    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);
    private int _at;
    private int _line = 1;

    private EnvironmentFile(
        string text, Func<string, string?> lookup, Report report, IReadOnlyDictionary<string, string>? earlier)
    {
        _earlier = earlier;
        _text = text.ReplaceLineEndings("\n");
        _lookup = lookup;
        _report = report;
    }

    /// <param name="text">The content of the file.</param>
    /// <param name="lookup">Returns the value of an environment variable, or null. The environment has precedence over
    /// files.</param>
    /// <param name="report">Receives the errors.</param>
    /// <param name="earlier">The variables of earlier files, which this file may use and override.</param>
    /// <param name="raw">True for the format in which everything after = is literal.</param>
    public static IReadOnlyDictionary<string, string> Read(
        string text, Func<string, string?> lookup, Report report,
        IReadOnlyDictionary<string, string>? earlier = null, bool raw = false)
    {
        var file = new EnvironmentFile(text, lookup, report, earlier);
        while (file._at < file._text.Length)
            file.ReadEntry(raw);
        return file._values;
    }

    private Position Here => new(_line, 1);

    private void ReadEntry(bool raw)
    {
        SkipBlanks();
        if (_at >= _text.Length || _text[_at] is '\n' or '#')
        {
            ReadLine();
            return;
        }
        var name = ReadName();
        if (name is null)
            return;
        var separated = _at < _text.Length && _text[_at] is '=' or ':';
        if (!separated)
            TakeFromEnvironment(name);
        else if (raw)
            Set(name, ReadLine()[1..]);
        else
            ReadValue(name);
    }

    private string? ReadName()
    {
        if (_text.AsSpan(_at) is ['e', 'x', 'p', 'o', 'r', 't', ' ' or '\t', ..])
            _at += 7;
        SkipBlanks();
        var start = _at;
        while (_at < _text.Length && _text[_at] is not ('=' or ':' or '\n' or '#'))
            _at++;
        var name = _text[start.._at].TrimEnd();
        if (name.Length > 0 && !name.AsSpan().ContainsAny(s_notInNames))
            return name;
        _report.Error(Here, "", $"got \"{Shorten(name)}\"; expected NAME=VALUE, or a comment that begins with #");
        ReadLine();
        return null;
    }

    private void TakeFromEnvironment(string name)
    {
        var at = Here;
        ReadLine();
        if (_lookup(name) is { } value)
            Set(name, value);
        else
            _report.NoteUnset(at, name, name, $"{name}=");
    }

    private void ReadValue(string name)
    {
        var start = ++_at;
        SkipBlanks();
        var at = Here;
        if (_at < _text.Length && _text[_at] is '\'' or '"')
        {
            ReadQuoted(name, at, _text[_at]);
            return;
        }
        var isLikeComment = _at > start && string.CompareOrdinal(_text, _at, "# ", 0, 2) == 0;
        if (isLikeComment)
            _report.Warn(
                at, name,
                "the value begins with #, so this is no comment (as in Docker Compose); write comments on a line "
                + "of their own");
        SetExpanded(name, at, WithoutComment(ReadLine()));
    }

    private void ReadQuoted(string name, Position at, char quote)
    {
        var end = EndOfQuote(quote);
        if (end < 0)
        {
            _report.Error(at, "",
                $"the value of {name} begins with {quote}, but the closing {quote} is missing; add it");
            _at = _text.Length;
            return;
        }
        var inner = _text[(_at + 1)..end];
        _line += inner.Count(c => c == '\n');
        _at = end + 1;
        var rest = ReadLine().Trim();
        if (rest.Length > 0 && rest[0] != '#')
            _report.Error(at, "", $"got \"{Shorten(rest)}\" after the quoted value of {name}; nothing but a comment may follow");
        else if (quote == '\'')
            Set(name, inner.Replace("\\'", "'", StringComparison.Ordinal));
        else
            SetExpanded(name, at, Unescape(inner));
    }

    private int EndOfQuote(char quote)
    {
        for (var i = _at + 1; i < _text.Length; i++)
        {
            if (_text[i] == '\\')
                i++;
            else if (_text[i] == quote)
                return i;
        }
        return -1;
    }

    private void SetExpanded(string name, Position at, string value)
    {
        var expansion = Template.Expand(
            value, v => _lookup(v) ?? _values.GetValueOrDefault(v) ?? _earlier?.GetValueOrDefault(v));
        if (expansion.Error is { } error)
            _report.Error(at, name, error);
        foreach (var missing in expansion.Missing)
            _report.NoteMissing(at, name, missing);
        foreach (var unset in expansion.Unset)
        {
            _report.Warn(at, name, $"the variable {unset} is not set, so an empty text is used");
            _report.NoteUnset(at, name, unset, expansion.Value);
        }
        foreach (var empty in expansion.Empty)
            _report.NoteEmpty(at, name, empty, expansion.Value);
        Set(name, expansion.Value);
    }

    private void Set(string name, string value)
    {
        if (value.Contains('\0', StringComparison.Ordinal))
            _report.Error(Here, name, "contains a NUL character, which cannot be passed to a process");
        _values[name] = value;
    }

    private string ReadLine()
    {
        var end = _text.IndexOf('\n', Math.Min(_at, _text.Length));
        var line = end < 0 ? _text[Math.Min(_at, _text.Length)..] : _text[_at..end];
        _at = end < 0 ? _text.Length : end + 1;
        _line++;
        return line;
    }

    private void SkipBlanks()
    {
        while (_at < _text.Length && _text[_at] is ' ' or '\t')
            _at++;
    }

    private static string WithoutComment(string value)
    {
        var comment = value.IndexOf(" #", StringComparison.Ordinal);
        return (comment < 0 ? value : value[..comment]).TrimEnd();
    }

    private static string Unescape(string text)
    {
        var result = new StringBuilder(text.Length);
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] != '\\' || i + 1 == text.Length)
                result.Append(text[i]);
            else if (text[++i] == '0')
                result.Append(Octal(text, ref i));
            else
                result.Append(Unescape(text[i]));
        }
        return result.ToString();
    }

    // Reads an escape with an octal number, such as "\0101" for the letter A. With fewer than three digits after \0,
    // the text stays as it is.
    private static string Octal(string text, ref int i)
    {
        var digits = text.AsSpan(i + 1, Math.Min(3, text.Length - i - 1));
        if (digits.Length < 3 || digits.ContainsAnyExceptInRange('0', '7') || digits[0] > '3')
            return "\\0";
        i += 3;
        return ((char)Convert.ToInt32(digits.ToString(), 8)).ToString();
    }

    private static string Unescape(char escaped) => escaped switch
    {
        'n' => "\n",
        'r' => "\r",
        't' => "\t",
        'a' => "\a",
        'b' => "\b",
        'f' => "\f",
        'v' => "\v",
        '"' => "\"",
        '\\' => "\\",
        '$' => "$$",
        _ => $"\\{escaped}",
    };

    private static string Shorten(string text) => text.Length <= 40 ? text : text[..40] + "...";
}

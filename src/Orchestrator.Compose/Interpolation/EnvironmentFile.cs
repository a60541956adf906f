using System.Text;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Interpolation;

/// <summary>
/// Reads <c>.env</c> and <c>env_file</c>, with a variable <c>NAME=value</c> in each line. Text in '...' is literal, and
/// text in "..." may have escapes. Both may span lines. A # begins a comment at the start of a line, or after a space
/// in a value. Variables are expanded except in '...'. A name without = gets its value from the environment. With the
/// option <c>format: raw</c>, everything after = is literal. No message quotes a line, because it may be a part of a
/// key.
/// </summary>
internal sealed class EnvironmentFile
{
    // Tools for Base64 break their output into lines of 64 or 76 characters.
    private const int MinWrappedLength = 60;

    private readonly string _text;
    private readonly Func<string, string?> _lookup;
    private readonly Report _report;
    private readonly IReadOnlyDictionary<string, string>? _earlier;
    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);
    private int _at;
    private int _line = 1;
    private bool _followsWrapped;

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
        report.Spend(new Position(1, 1), "", text.Length);
        var file = new EnvironmentFile(text, lookup, report, earlier);
        while (file._at < file._text.Length)
            file.ReadEntry(raw);
        return file._values;
    }

    private Position Here => new(_line, 1);

    private void ReadEntry(bool raw)
    {
        SkipBlanks();
        var followsWrapped = _followsWrapped;
        _followsWrapped = false;
        if (followsWrapped && IsRestOfKey(PeekLine()))
        {
            Refuse("looks like the rest of the value above; put that value on one line, or in quotes");
            return;
        }
        if (_at >= _text.Length || _text[_at] is '\n' or '#')
        {
            ReadLine();
            return;
        }
        var name = ReadName();
        if (name is null)
            return;
        var separated = _at < _text.Length && _text[_at] is '=' or ':';
        _followsWrapped = separated && PeekLine()[1..] is { Length: >= MinWrappedLength } rest && rest.All(IsBase64);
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
        if (name.Length > 0 && name.All(c => char.IsLetterOrDigit(c) || c is '_' or '.' or '-' or '[' or ']'))
            return name;
        Refuse("is no variable; expected NAME=VALUE with letters, digits, _, . or - in the name, or a comment that "
            + "begins with #; put a value with several lines in quotes");
        return null;
    }

    private void Refuse(string problem)
    {
        _report.Error(Here, "", $"the line {problem}");
        ReadLine();
    }

    private static bool IsBase64(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '+' or '/';

    // A name of a variable has letters of one case, and Base64 nearly always has both.
    private static bool IsRestOfKey(string line) => line.TrimEnd('=') is { Length: > 0 } text && text.All(IsBase64)
        && (line.EndsWith("==", StringComparison.Ordinal) || text.Length >= MinWrappedLength
            || (text.Any(char.IsAsciiLetterLower) && text.Any(char.IsAsciiLetterUpper)));

    private void TakeFromEnvironment(string name)
    {
        var value = _lookup(name);
        _report.Spend(Here, name, value?.Length ?? 0);
        if (value is not null)
            Set(name, value);
        else
            _report.Notes.Gaps.AddAbsent(name);
        ReadLine();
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
            _report.Error(at, name, "has more text after its closing quote; nothing but a comment may follow");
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
            value, v => _lookup(v) ?? _values.GetValueOrDefault(v) ?? _earlier?.GetValueOrDefault(v),
            bytes => _report.Spend(at, name, bytes));
        if (expansion.Required is { } required)
            _report.NoteMissing(at, name, required);
        if ((expansion.Error ?? FindCut(value, expansion)) is { } error)
            _report.Error(at, name, error);
        else if (!ReferenceEquals(value, expansion.Value))
            NoteGaps(name, at, expansion);
        Set(name, expansion.Value);
    }

    // Only a whole value such as $NAME is plainly meant as a variable.
    private static string? FindCut(string value, Expansion expansion) =>
        expansion.Gaps.Any(gap => gap is { IsBare: true, IsSet: false }
            && (value.Length != gap.Name.Length + 1 || gap.Name.Any(char.IsAsciiLetterLower)))
            ? "has a $ before a name that is not set, so a part of the value would be lost; put the value in single "
                + "quotes, or write ${NAME} for a variable"
            : null;

    private void NoteGaps(string name, Position at, Expansion expansion)
    {
        _report.Notes.Gaps.AddVariable(name, expansion);
        foreach (var gap in expansion.Gaps.Where(gap => !gap.IsSet))
            _report.WarnOfUnset(at, name, gap.Name);
    }

    private void Set(string name, string value)
    {
        if (value.Contains('\0', StringComparison.Ordinal))
            _report.Error(Here, name, "contains a NUL character, which cannot be passed to a process");
        _report.Spend(Here, name, Budget.ItemBytes);
        _values[name] = value;
    }

    private string PeekLine() => _text[_at..(_text.IndexOf('\n', _at) is >= 0 and var end ? end : _text.Length)];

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
}

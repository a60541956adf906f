using System.Text;

namespace Orchestrator.Compose.Values;

/// <summary>
/// Splits a command line as Docker Compose does, by quotes and backslashes and without expansion. Outside of '...', a
/// backslash before a character is removed, but <c>\n</c> and <c>\t</c> become a line break and a tab. As in a shell, a
/// backslash before a line break removes both.
/// </summary>
public static class ShellWords
{
    /// <summary>Returns the first shell operator outside of quotes, such as | or &gt;, or null if there is none. The
    /// text is not run by a shell, so the operator could not work.</summary>
    public static char? FindOperator(string text)
    {
        var passed = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
            if (text[i] is ';' or '&' or '|' or '<' or '>')
                return text[i];
            else if (!TryAppend(text, ref i, passed))
                return null;
        return null;
    }

    /// <summary>
    /// Splits a command line into words. Returns null if a quote is not closed, or if the text ends with a backslash.
    /// </summary>
    public static IReadOnlyList<string>? Split(string text)
    {
        var words = new List<string>();
        var word = new StringBuilder();
        var inWord = false;
        for (var i = 0; i < text.Length; i++)
        {
            if (char.IsWhiteSpace(text[i]))
            {
                if (inWord)
                    words.Add(word.ToString());
                word.Clear();
                inWord = false;
                continue;
            }
            inWord = true;
            if (!TryAppend(text, ref i, word))
                return null;
        }
        if (inWord)
            words.Add(word.ToString());
        return words;
    }

    private static bool TryAppend(string text, ref int i, StringBuilder word) => text[i] switch
    {
        '\\' => TryAppendEscaped(text, ref i, word),
        '\'' => TryAppendLiteral(text, ref i, word),
        '"' => TryAppendQuoted(text, ref i, word),
        _ => Append(text[i], word),
    };

    private static bool TryAppendEscaped(string text, ref int i, StringBuilder word) =>
        ++i < text.Length && (text[i] == '\n' || Append(Escaped(text[i]), word));

    private static char Escaped(char c) => c switch { 'n' => '\n', 't' => '\t', _ => c };

    private static bool TryAppendLiteral(string text, ref int i, StringBuilder word)
    {
        var end = text.IndexOf('\'', i + 1);
        if (end < 0)
            return false;
        word.Append(text, i + 1, end - i - 1);
        i = end;
        return true;
    }

    private static bool TryAppendQuoted(string text, ref int i, StringBuilder word)
    {
        for (i++; i < text.Length; i++)
        {
            if (text[i] == '"')
                return true;
            if (text[i] != '\\')
                word.Append(text[i]);
            else if (!TryAppendEscaped(text, ref i, word))
                return false;
        }
        return false;
    }

    private static bool Append(char c, StringBuilder word)
    {
        word.Append(c);
        return true;
    }
}

namespace Orchestrator.Dockerfiles.Matching;

/// <summary>Matches names against the patterns of COPY: "*", "?", "[a-z]", "[^a-z]", and "\" before a character that
/// means itself.</summary>
public static class PathPattern
{
    public static bool HasWildcard(string pattern) => pattern.AsSpan().ContainsAny('*', '?', '[');

    /// <summary>Removes the "\" before characters that mean themselves.</summary>
    public static string Unescape(string pattern)
    {
        if (!pattern.Contains('\\', StringComparison.Ordinal))
            return pattern;
        var text = new System.Text.StringBuilder();
        for (var i = 0; i < pattern.Length; i++)
            text.Append(pattern[i] == '\\' && i + 1 < pattern.Length ? pattern[++i] : pattern[i]);
        return text.ToString();
    }

    /// <summary>Tells whether a single name matches. Neither the pattern nor the name has a slash.</summary>
    /// <exception cref="FormatException">The pattern has a bracket without its end.</exception>
    public static bool Matches(ReadOnlySpan<char> pattern, ReadOnlySpan<char> name)
    {
        while (pattern.Length > 0)
        {
            if (pattern[0] == '*')
                return MatchesStar(pattern.TrimStart('*'), name);
            if (name.Length == 0)
                return false;
            switch (pattern[0])
            {
                case '[':
                    if (!MatchesBracket(ref pattern, name[0]))
                        return false;
                    break;
                case '\\' when pattern.Length > 1:
                    if (pattern[1] != name[0])
                        return false;
                    pattern = pattern[2..];
                    break;
                case '?':
                    pattern = pattern[1..];
                    break;
                default:
                    if (pattern[0] != name[0])
                        return false;
                    pattern = pattern[1..];
                    break;
            }
            name = name[1..];
        }
        return name.Length == 0;
    }

    private static bool MatchesStar(ReadOnlySpan<char> rest, ReadOnlySpan<char> name)
    {
        if (rest.Length == 0)
            return true;
        for (var start = 0; start <= name.Length; start++)
            if (Matches(rest, name[start..]))
                return true;
        return false;
    }

    private static bool MatchesBracket(ref ReadOnlySpan<char> pattern, char c)
    {
        var rest = pattern[1..];
        var isNegated = rest.Length > 0 && rest[0] == '^';
        if (isNegated)
            rest = rest[1..];
        var found = false;
        for (var isFirst = true; ; isFirst = false)
        {
            if (rest.Length == 0)
                throw new FormatException("the pattern has a \"[\" without its \"]\"");
            if (rest[0] == ']' && !isFirst)
                break;
            var low = Take(ref rest);
            var high = low;
            if (rest.Length > 1 && rest[0] == '-' && rest[1] != ']')
            {
                rest = rest[1..];
                high = Take(ref rest);
            }
            found |= low <= c && c <= high;
        }
        pattern = rest[1..];
        return found != isNegated;
    }

    private static char Take(ref ReadOnlySpan<char> rest)
    {
        if (rest[0] == '\\' && rest.Length > 1)
            rest = rest[1..];
        var c = rest[0];
        rest = rest[1..];
        return c;
    }
}

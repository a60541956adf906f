using System.Text;
using Orchestrator.Dockerfiles.Matching;

namespace Orchestrator.Dockerfiles.Variables;

/// <summary>A pattern such as `*.tar` in `${FILE%*.tar}`.</summary>
internal sealed class ShellPattern(string pattern)
{
    private readonly List<GlobPart> _parts = Parts(pattern);

    public string TrimStart(string value, bool isLongest) =>
        new Glob(_parts).Match(value, !isLongest) is > 0 and var length ? value[length..] : value;

    public string TrimEnd(string value, bool isLongest)
    {
        var reversed = value.ToCharArray();
        Array.Reverse(reversed);
        return new Glob([.. Enumerable.Reverse(_parts)]).Match(reversed, !isLongest) is > 0 and var length
            ? value[..^length] : value;
    }

    /// <summary>Replaces the first match, or all matches. Each match is as long as possible.</summary>
    /// <param name="check">Gets the result while it grows.</param>
    public string Replace(string value, string replacement, bool replacesAll, Action<StringBuilder> check)
    {
        var glob = new Glob(_parts);
        var beginning = new Glob([.. _parts.TakeWhile(p => !p.IsRepeated)]);
        var result = new StringBuilder();
        var at = 0;
        while (at < value.Length)
        {
            var rest = value.AsSpan(at);
            if (glob.Match(rest, isShortest: false) is > 0 and var length)
            {
                check(result.Append(replacement));
                at += length;
                if (!replacesAll)
                    break;
            }
            // The text before the first "*" matches here, but the text after it does not follow. So there is no later
            // match either.
            else if (beginning.Match(rest, isShortest: true) >= 0)
                break;
            else
                result.Append(value[at++]);
        }
        return result.Append(value.AsSpan(at)).ToString();
    }

    private static List<GlobPart> Parts(string pattern)
    {
        if (pattern.Length > Glob.PartsMax)
            throw new FormatException($"a pattern of a variable has more than {Glob.PartsMax} characters");
        var parts = new List<GlobPart>();
        for (var i = 0; i < pattern.Length; i++)
            parts.Add(pattern[i] switch
            {
                '*' => new GlobPart(GlobPartKind.Text),
                '?' => new GlobPart(GlobPartKind.Any),
                '\\' when i + 1 < pattern.Length => new GlobPart(GlobPartKind.Literal, pattern[++i]),
                var c => new GlobPart(GlobPartKind.Literal, c),
            });
        return parts;
    }
}

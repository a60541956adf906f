using System.Text;
using System.Text.RegularExpressions;

namespace Orchestrator.Model.Routes;

/// <summary>A regular expression with its replacement. Its time is linear in the length of a client's text.</summary>
public sealed partial class RoutePattern
{
    // Each match may read the whole rest of the text, so their number must be bounded, too.
    private const int MatchesMax = 16;

    private readonly Regex _pattern;
    private readonly string _to;

    private RoutePattern(Regex pattern, string to) => (_pattern, _to) = (pattern, to);

    /// <summary>Returns null if the rule has no pattern, or a wrong one.</summary>
    public static RoutePattern? Create(Replacement? rule)
    {
        // .NET would read a POSIX class as a list of its letters.
        if (rule is not { Pattern.Length: > 0 } || PosixClass().IsMatch(rule.Pattern))
            return null;
        try
        {
            var text = rule.Pattern.Replace("(?P<", "(?<", StringComparison.Ordinal);
            return new(new Regex(text, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant), rule.To);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    /// <summary>Returns the text with its matches replaced, or null if it has none.</summary>
    public string? Replace(string text)
    {
        var (result, end) = (new StringBuilder(), -1);
        foreach (var match in Matches(text).Where(m => m.Length > 0 || m.Index != end))
        {
            result.Append(text.AsSpan()[Math.Max(0, end)..match.Index]).Append(Expand(match));
            end = match.Index + match.Length;
        }
        return end < 0 ? null : result.Append(text.AsSpan(end)).ToString();
    }

    private IEnumerable<Match> Matches(string text)
    {
        var match = _pattern.Match(text);
        for (var count = 0; match.Success && count < MatchesMax; count++, match = match.NextMatch())
            yield return match;
    }

    private string Expand(Match match) => Reference().Replace(
        _to, reference => reference.Value == "$$" ? "$" : match.Groups[reference.Groups["group"].Value].Value);

    [GeneratedRegex(@"\$(?:\$|(?<group>\d+|\w+)|\{(?<group>\w+)\})")]
    private static partial Regex Reference();

    [GeneratedRegex(@"\[:\^?[a-z]+:\]")]
    private static partial Regex PosixClass();
}

using System.Text.RegularExpressions;
using Orchestrator.Model.Routes;

namespace Orchestrator.Model.Previews;

/// <summary>Finds and replaces the hosts of production in a text, also in capitals, encoded URLs and patterns.
/// </summary>
/// <param name="production">The hosts of the parent and of the file.</param>
/// <param name="replacements">The preview's hosts by those of production.</param>
public sealed partial class HostText(IReadOnlySet<string> production, IReadOnlyDictionary<string, string> replacements)
{
    private const int MaxContextLength = 300;

    /// <summary>Returns the hosts of production that the text mentions.</summary>
    public IReadOnlyList<string> Find(string text)
    {
        var found = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var match in Word().EnumerateMatches(production.Count == 0 ? "" : text))
            if (text.AsSpan(match.Index, match.Length) is var word && word.Contains('.')
                && FindHost(Plain(word.ToString())) is { } host)
                found.Add(host);
        return [.. found];
    }

    /// <param name="replaced">Gets each host that is replaced.</param>
    public string Replace(string text, Action<string> replaced) => Word().Replace(text, word =>
    {
        var host = Plain(word.Value);
        if (!host.Contains('.') || host.Contains('*') || !replacements.TryGetValue(host, out var own)
            || !IsAddress(host, text.AsSpan(Math.Max(0, word.Index - MaxContextLength)..word.Index)))
            return word.Value;
        replaced(host);
        return own.Replace(".", word.Groups["dot"].Value, StringComparison.Ordinal);
    });

    private static string Plain(string word) => word.Replace("\\", "", StringComparison.Ordinal).ToLowerInvariant();

    private string? FindHost(string name) => new[] { name, HttpRoutes.WildcardOf(name), name.TrimStart('*', '.') }
        .FirstOrDefault(host => production.Contains(host) && !replacements.Values.Contains(name));

    // A directory and a mail address keep their names. So does a domain that also stands for other hosts of the stack.
    private bool IsAddress(string host, ReadOnlySpan<char> before) =>
        Uri.UnescapeDataString(Uri.UnescapeDataString(before)).Replace("\\", "", StringComparison.Ordinal) switch
        {
            [.., '/', '/', '/'] => false,
            [.., '/', '/'] => true,
            [.., '/'] or [.., '/', '.'] => false,
            [.., '@'] and var login => LoginOfUrl().IsMatch(login),
            [.., '.'] => !production.Any(other => other.EndsWith($".{host}", StringComparison.Ordinal)),
            _ => true,
        };

    // An escape is a word of its own, so that its letters do not join the name after it.
    [GeneratedRegex(@"%(?:25)?[0-9A-Fa-f]{2}|\\[nrt]|[\w*][\w-]*(?:(?<dot>\\{0,2}\.)[\w-]+){0,127}")]
    private static partial Regex Word();

    [GeneratedRegex(@"://[^/\s,]+@\z")]
    private static partial Regex LoginOfUrl();
}

namespace Orchestrator.Dockerfiles.Matching;

/// <summary>Tells which paths of a build context the sources of a step can reach, so that no other file is read. The
/// answer may include too much, because the builder matches the sources again.</summary>
public sealed class WantedPaths
{
    private const string AnyDepth = "**";

    private readonly HashSet<string> _sources;
    private readonly string[][] _patterns;

    public WantedPaths(IEnumerable<string> sources)
    {
        _sources = sources.Select(Clean).ToHashSet(StringComparer.Ordinal);
        _patterns = [.. _sources.Select(source => source.Split('/', StringSplitOptions.RemoveEmptyEntries))];
    }

    public static WantedPaths All { get; } = new([""]);

    /// <summary>Tells whether a source names the path, a directory above it, or something below it.</summary>
    public bool Reaches(string path, bool isFile) => _sources.Contains("")
        || path.Split('/') is var names && _patterns.Any(pattern => Rests(pattern, names)
            .Any(rest => !isFile || rest.All(part => part == AnyDepth)));

    /// <summary>Adds the targets of the links through which the sources lead.</summary>
    /// <returns>Null if there are no new ones.</returns>
    public WantedPaths? Follow(IEnumerable<(string Path, string Target)> links)
    {
        var more = (from link in links
                    from pattern in _patterns
                    from rest in Rests(pattern, link.Path.Split('/'), isExact: true)
                    select Clean($"{TargetOf(link.Path, link.Target)}/{string.Join('/', rest)}")).ToList();
        return _sources.Contains("") || _sources.IsSupersetOf(more) ? null : new([.. _sources, .. more]);
    }

    // The meaning of ".." after a name depends on whether that name is a link, so everything is listed then.
    private static string TargetOf(string link, string target) =>
        target.Split('/').SkipWhile(part => part is "" or "." or "..").Contains("..") ? AnyDepth
        : target.StartsWith('/') ? target : $"{link}/../{target}";

    /// <summary>Returns the parts of the pattern that remain after the names, for each way in which it matches.
    /// </summary>
    /// <param name="isExact">True if the names may not go on below a complete match.</param>
    private static IEnumerable<string[]> Rests(string[] pattern, string[] names, bool isExact = false)
    {
        HashSet<int> places = [0];
        foreach (var name in names)
        {
            for (var at = 0; at < pattern.Length; at++)
                if (pattern[at] == AnyDepth && places.Contains(at))
                    places.Add(at + 1);
            places = [.. places.SelectMany(at => at == pattern.Length ? (isExact ? [] : [at])
                : pattern[at] == AnyDepth ? [at, at + 1]
                : Matches(pattern[at], name) ? [at + 1] : Array.Empty<int>())];
        }
        return places.Select(at => pattern[at..]);
    }

    // Links and mounts name paths literally. The builder reports a malformed pattern when it sees a name.
    private static bool Matches(string pattern, string name)
    {
        try
        {
            return pattern == name || PathPattern.Matches(pattern, name);
        }
        catch (FormatException)
        {
            return true;
        }
    }

    private static string Clean(string source) => ImagePath.Combine("/", source)[1..];
}

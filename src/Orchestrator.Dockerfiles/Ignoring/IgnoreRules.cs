namespace Orchestrator.Dockerfiles.Ignoring;

/// <summary>The rules of a `.dockerignore` file, or of `--exclude`. The last rule that matches a path or a directory
/// above it decides.</summary>
public sealed class IgnoreRules
{
    private const int MaxPatterns = 10_000;

    private readonly IReadOnlyList<IgnorePattern> _patterns;

    private IgnoreRules(IReadOnlyList<IgnorePattern> patterns) => _patterns = patterns;

    public static IgnoreRules None { get; } = new([]);

    public bool IsEmpty => _patterns.Count == 0;

    /// <summary>The patterns without comments, "." and slashes at their ends.</summary>
    public IEnumerable<string> Lines => _patterns.Select(pattern => pattern.Line);

    /// <exception cref="DockerfileException">A pattern is malformed.</exception>
    public static IgnoreRules Parse(string text, string name)
    {
        var patterns = new List<IgnorePattern>();
        foreach (var (index, line) in text.TrimStart('\uFEFF').Split('\n').Index())
        {
            if (line.Contains('\0', StringComparison.Ordinal))
                throw new DockerfileException(name, index + 1, "the file has zero bytes in it; save it as UTF-8");
            if (line.StartsWith('#') || line.Trim() is not { Length: > 0 } pattern)
                continue;
            patterns.Add(Errors.At(name, index + 1, () => Read(pattern)));
            if (patterns.Count > MaxPatterns)
                throw new DockerfileException(name, index + 1, $"the file has more than {MaxPatterns} patterns");
        }
        return new IgnoreRules(patterns);
    }

    /// <summary>Reads the values of `--exclude`.</summary>
    /// <exception cref="FormatException">A pattern is malformed.</exception>
    public static IgnoreRules Of(IEnumerable<string> patterns) =>
        new([.. patterns.Select(p => p.Trim()).Where(p => p.Length > 0).Select(Read)]);

    /// <param name="path">Relative to the context, with "/" between names.</param>
    public bool Ignores(string path)
    {
        IgnoreMatch? match = null;
        for (var end = path.IndexOf('/', StringComparison.Ordinal); end >= 0; end = path.IndexOf('/', end + 1))
            match = Check(path[..end], match);
        return Check(path, match).IsIgnored;
    }

    /// <param name="directory">The result for the directory of the path; null at the top.</param>
    public IgnoreMatch Check(string path, IgnoreMatch? directory)
    {
        var matches = new bool[_patterns.Count];
        var isIgnored = false;
        for (var i = 0; i < matches.Length; i++)
        {
            var pattern = _patterns[i];
            var isInherited = directory?.Patterns[i] == true;
            // If this pattern matched, the result would stay the same. So it needs no comparison.
            if (!isInherited && pattern.IsException != isIgnored)
                continue;
            matches[i] = isInherited || pattern.Matches(path);
            if (matches[i])
                isIgnored = !pattern.IsException;
        }
        return new IgnoreMatch(isIgnored, matches);
    }

    /// <summary>Tells whether an ignored directory can have files that are not ignored.</summary>
    public bool HasExceptionsBelow(string directory) =>
        _patterns.Any(p => p.IsException && p.CanMatchBelow(directory));

    private static IgnorePattern Read(string text)
    {
        var isException = text[0] == '!';
        var pattern = isException ? text[1..].Trim() : text;
        return pattern.Length > 0 ? new IgnorePattern(Clean(Clean(pattern).Trim()), isException)
            : throw new FormatException("\"!\" needs a pattern after it");
    }

    /// <summary>Removes "." and "..", and slashes at the beginning and the end.</summary>
    private static string Clean(string pattern)
    {
        var parts = new List<string>();
        foreach (var part in pattern.Split('/'))
            if (part == ".." && parts.Count > 0 && parts[^1] != "..")
                parts.RemoveAt(parts.Count - 1);
            else if (part is not ("" or ".") && (part != ".." || !pattern.StartsWith('/')))
                parts.Add(part);
        return string.Join('/', parts);
    }
}

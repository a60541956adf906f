using Orchestrator.Dockerfiles.Matching;
using Orchestrator.Engine.Building.Sources;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Building.Copying;

/// <summary>Finds the files that the sources of COPY and ADD name.</summary>
/// <param name="tree">The files.</param>
/// <param name="keepsParents">True for `--parents`. A source that is a link is then copied as a link, and "**" stands
/// for any number of directories.</param>
internal sealed class SourceSearch(SourceTree tree, bool keepsParents = false)
{
    /// <summary>Returns the files of a source in order. A pattern may match none.</summary>
    /// <exception cref="BuildException">The file does not exist.</exception>
    public IReadOnlyList<FoundSource> Find(string source)
    {
        // With `--parents`, a "/./" in the source marks where the kept directories begin. The image gets "a/./b/c" as
        // "b/c".
        var dot = source.IndexOf("/./", StringComparison.Ordinal);
        var skipped = dot < 0 ? 0
            : ByteName.Clean(source[..dot]).Split('/', StringSplitOptions.RemoveEmptyEntries).Length;
        return [.. FindAll(source).Select(f => f with { Skipped = skipped })];
    }

    /// <summary>Returns the file with a path that is no pattern.</summary>
    /// <exception cref="BuildException">The file does not exist.</exception>
    public FoundSource FindPath(string path) => Follow(ByteName.Clean(ByteName.FromText(path))) ?? throw Missing(path);

    private IReadOnlyList<FoundSource> FindAll(string source)
    {
        if (!PathPattern.HasWildcard(source))
            return [FindPath(PathPattern.Unescape(source))];
        var path = ByteName.FromText(source);
        var found = new List<string>();
        try
        {
            Match("", ByteName.ToText(ByteName.Clean(path)).Split('/'), found, isBelowWildcard: false);
        }
        catch (FormatException e)
        {
            throw new BuildException($"source \"{source}\": {e.Message}", e);
        }
        return [.. found.Distinct().Select(Follow).OfType<FoundSource>()];
    }

    private FoundSource? Follow(string path) => tree.Resolve(path, !keepsParents) is { } resolved
        && tree.Find(resolved) is { } file ? new FoundSource(path, file) : null;

    private void Match(string directory, ReadOnlySpan<string> patterns, List<string> found, bool isBelowWildcard)
    {
        if (patterns.Length == 0)
        {
            found.Add(directory);
            return;
        }
        var isDeep = keepsParents && patterns[0] == "**";
        if (isDeep)
            Match(directory, patterns[1..], found, isBelowWildcard: true);
        // BuildKit follows only the links before the first wildcard.
        if (tree.Resolve(directory, followsLast: !isBelowWildcard) is not { } resolved
            || tree.Find(resolved) is not { Kind: FileKind.Directory })
            return;
        isBelowWildcard |= PathPattern.HasWildcard(patterns[0]);
        foreach (var name in tree.List(resolved))
        {
            var path = ByteName.Join(directory, name);
            if (!isDeep && PathPattern.Matches(patterns[0], ByteName.ToText(name)))
                Match(path, patterns[1..], found, isBelowWildcard);
            else if (isDeep && tree.Find(ByteName.Join(resolved, name)) is { Kind: FileKind.Directory })
                Match(path, patterns, found, isBelowWildcard);
        }
    }

    private static BuildException Missing(string source) => new(
        $"\"{source}\" does not exist in the source; check its name, and whether .dockerignore excludes it");
}

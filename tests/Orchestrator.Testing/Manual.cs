namespace Orchestrator.Testing;

/// <summary>Finds the pages of the manual and the examples on them.</summary>
public static class Manual
{
    private const string Fence = "```";

    /// <summary>The paths of the pages, relative to the root of the source tree.</summary>
    public static IReadOnlyList<string> Pages { get; } =
    [
        "README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "deploy/README.md", "manifests/README.md",
        .. Directory.GetFiles(Path.Combine(SourceTree.Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Select(f => Path.GetRelativePath(SourceTree.Root, f)).Order(StringComparer.Ordinal),
    ];

    public static string Read(string page) => File.ReadAllText(Path.Combine(SourceTree.Root, page));

    public static IReadOnlyList<Example> Examples { get; } = [.. Pages.SelectMany(p => ExamplesOf(p, Read(p)))];

    public static IEnumerable<Example> ExamplesOf(string file, string text)
    {
        var lines = text.Split('\n');
        for (var i = 0; i < lines.Length; i++)
        {
            if (!lines[i].StartsWith(Fence, StringComparison.Ordinal))
                continue;
            var end = Array.FindIndex(lines, i + 1, l => l.TrimEnd() == Fence);
            if (end < 0)
                throw new InvalidDataException($"{file}:{i + 1}: the block has no end");
            var language = lines[i][Fence.Length..].Trim();
            yield return new Example(file, i + 2, language, string.Join('\n', lines[(i + 1)..end]));
            i = end;
        }
    }
}

namespace Orchestrator.Lint;

/// <summary>The files that people write, without the results of a build.</summary>
internal static class SourceFiles
{
    private static readonly HashSet<string> s_extensions = [".cs", ".md", ".proto", ".service", ".sh"];

    private static readonly HashSet<string> s_skipped = ["bin", "node_modules", "obj", "out"];

    /// <summary>Paths from the root, in order.</summary>
    public static IEnumerable<string> In(string root) =>
        Below(root).Select(f => Path.GetRelativePath(root, f)).Order(StringComparer.Ordinal);

    private static IEnumerable<string> Below(string directory) =>
        Directory.EnumerateFiles(directory).Where(f => s_extensions.Contains(Path.GetExtension(f)))
            .Concat(Directory.EnumerateDirectories(directory).Where(IsSource).SelectMany(Below));

    private static bool IsSource(string directory) =>
        Path.GetFileName(directory) is var name && name[0] != '.' && !s_skipped.Contains(name);
}

using Orchestrator.Compose.Interpolation;
using Orchestrator.Compose.Merging;
using Orchestrator.Compose.Yaml;
using Orchestrator.Units;

namespace Orchestrator.Compose.Projects;

/// <summary>
/// Reads the compose files of a project, and the files that they include or extend, into one document.
/// </summary>
internal sealed class ComposeTree(Func<string, Stream?> open, PathRules paths, Report report)
{
    // The largest number of files in a project. Without this limit, a few files could include each other in so many
    // ways that loading takes far too long.
    private const int FilesMost = 256;

    private readonly TreeMerge _merge = new(report, keepMarks: false);
    private int _files;

    public Func<string, Stream?> Open => open;

    public Report Report => report;

    /// <summary>True if variables stay as they are written.</summary>
    public bool IsLiteral { get; init; }

    /// <summary>Reads the files and merges them in their order. Returns null if no file could be read.
    /// <paramref name="ring"/> is the chain of files whose `include` led here, by which cycles are detected.</summary>
    public YamlMapping? Read(IReadOnlyList<string> files, string directory, Func<string, string?> lookup, IReadOnlyList<string> ring) =>
        Merge(ReadFiles(files, directory, lookup), ring);

    /// <summary>
    /// Expands the variables of the documents, and merges the documents in their order. If a document is too large, it
    /// reports an error and returns only the earlier ones. Returns null if there are none.
    /// </summary>
    public YamlMapping? Merge(IReadOnlyList<YamlMapping> roots, IReadOnlyList<string> ring)
    {
        YamlMapping? merged = null;
        foreach (var root in roots)
        {
            var whole = new Extends(this).Apply(new Includes(this, ring).Apply(Expand(root)));
            if (whole.Size > YamlReader.MaxNodes)
            {
                report.Error(
                    new Position(0, 0, root.At.Origin), "",
                    $"has more than {YamlReader.MaxNodes} values, counting the files that it extends and includes; "
                    + "split it into several stacks");
                return merged;
            }
            merged = (YamlMapping)(merged is null ? TreeMerge.WithoutMarks(whole) : _merge.Merge(merged, whole));
        }
        return merged is null ? null : RepeatedItems.Remove(merged);
    }

    public YamlMapping Expand(YamlMapping root) =>
        IsLiteral ? root : (YamlMapping)new TreeInterpolation(root.At.Origin!.Lookup, report).Expand(root, "");

    /// <summary>
    /// Reads the YAML documents of the files in their order. If the result is empty, an error has been reported.
    /// </summary>
    public IReadOnlyList<YamlMapping> ReadFiles(
        IReadOnlyList<string> files, string directory, Func<string, string?> lookup)
    {
        var before = report.ErrorCount;
        var roots = files.SelectMany(f => ReadFile(f, directory, lookup)).ToList();
        // Some of the files may contain only comments, as Docker Compose allows. But at least one must have content.
        if (roots.Count == 0 && files.Count > 0 && report.ErrorCount == before)
            report.Error(
                new Position(0, 0, new Origin(files[0], directory, lookup)), "",
                "is empty; a compose file needs at least `services:`");
        return roots;
    }

    private IEnumerable<YamlMapping> ReadFile(string file, string directory, Func<string, string?> lookup)
    {
        report.Note(file);
        var origin = new Origin(file, directory, lookup) { Paths = paths };
        var whole = new Position(0, 0, origin);
        var (text, error) = ++_files > FilesMost
            ? (null,
                $"is one file too many: a stack can have up to {FilesMost} files, counting those that it extends and "
                + "includes")
            : SourceFile.Read(open, file);
        if (text is null)
        {
            report.Error(whole, "", error ?? "there is no such file");
            return [];
        }
        report.Spend(new Position(1, 1, origin), "", text.Length);
        var roots = YamlReader.Read(text, origin, report);
        foreach (var root in roots ?? [])
            if (root is not YamlMapping)
                report.Error(root.At, "", $"got {root.Kind}; expected a mapping with at least `services:`");
        return (roots ?? []).OfType<YamlMapping>().Select(root => JobSection.JoinServices(root, report));
    }
}

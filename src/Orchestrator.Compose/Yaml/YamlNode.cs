using Orchestrator.Units;

namespace Orchestrator.Compose.Yaml;

/// <summary>
/// The compose file from which a value comes. It has the file's name for messages, the directory for relative paths,
/// and the variables that are valid in the file.
/// </summary>
internal sealed class Origin(string file, string directory, Func<string, string?> lookup)
{
    public string File => file;

    public string Directory => directory;

    public Func<string, string?> Lookup => lookup;

    public PathRules Paths { get; init; } = SystemRules.Current.Paths;

    /// <summary>Resolves a path from the file's directory, or from the user's home directory for "~".</summary>
    public string PathOf(string path) => Paths.IsInHome(path) ? FullPathOf(path) : Path.Combine(directory, path);

    /// <summary>Like <see cref="PathOf"/>, but the result has no "." and no "..".</summary>
    public string FullPathOf(string path) => Paths.Resolve(path, directory, Paths.FindHome(lookup) ?? "/");

    public string NodePathOf(string path) => Paths.OnNodes(path, FullPathOf(path));
}

/// <summary>A position in a file. Lines and columns are counted from 1. The default value means the whole
/// file.</summary>
internal readonly record struct Position(int Line, int Column, Origin? Origin = null);

/// <summary>YAML tags that change how a value is merged with the one in an earlier file.</summary>
internal enum MergeMark
{
    None,

    /// <summary><c>!reset</c> removes the earlier value.</summary>
    Reset,

    /// <summary><c>!override</c> replaces the whole earlier value.</summary>
    Override,
}

/// <summary>
/// A value of a YAML document with its position. YAML aliases are already resolved, so a node may have several parents.
/// </summary>
internal abstract class YamlNode(Position at, int size, int depth)
{
    public Position At => at;

    public MergeMark Mark { get; init; }

    /// <summary>The number of nodes in this value. A node that several aliases use is counted for each of them. The
    /// number is limited to the largest int.</summary>
    public int Size => size;

    public int Depth => depth;

    /// <summary>The number of characters in the keys and texts of this value, with all aliases written out.</summary>
    public abstract long Length { get; }

    // Limits the sum, so that it cannot overflow. The reader limits the size of a document, but merging can make it
    // much larger, for example by many services that extend a large one.
    protected static int Sum(long size) => (int)Math.Min(size, int.MaxValue);

    public abstract string Kind { get; }
}

internal sealed class YamlScalar(Position at, string value, bool plain) : YamlNode(at, 1, 1)
{
    public string Value => value;

    public override long Length => value.Length;

    /// <summary>
    /// True if the scalar was written without quotes, and does not come from a variable. Only such a scalar can be a
    /// number, a boolean or null.
    /// </summary>
    public bool Plain => plain;

    public bool IsNull => plain && value is "" or "~" or "null" or "Null" or "NULL";

    public bool IsBoolean => plain && value is "true" or "True" or "TRUE" or "false" or "False" or "FALSE";

    public bool IsNumber => plain && YamlNumber.Matches(value);

    public override string Kind => IsNull ? "nothing" : IsBoolean ? "a boolean" : IsNumber ? "a number" : "text";
}

internal sealed class YamlSequence(Position at, IReadOnlyList<YamlNode> items)
    : YamlNode(at, Sum(1 + items.Sum(i => (long)i.Size)), 1 + items.Select(i => i.Depth).DefaultIfEmpty().Max())
{
    public IReadOnlyList<YamlNode> Items => items;

    public override long Length { get; } = items.Sum(item => item.Length);

    /// <summary>True if the list is written in one line.</summary>
    public bool IsInline { get; init; }

    public override string Kind => "a list";
}

internal sealed class YamlMapping(Position at, IReadOnlyList<YamlEntry> entries)
    : YamlNode(at, Sum(1 + entries.Sum(e => 1L + e.Value.Size)), 1 + entries.Select(e => e.Value.Depth).DefaultIfEmpty().Max())
{
    public IReadOnlyList<YamlEntry> Entries => entries;

    public override long Length { get; } = entries.Sum(entry => entry.Key.Length + entry.Value.Length);

    public override string Kind => "a mapping";
}

internal readonly record struct YamlEntry(string Key, Position At, YamlNode Value);

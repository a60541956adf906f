using Orchestrator.Model.Specs;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>Decides which entries of a writable directory a new version replaces, adds and removes. It chooses none
/// that somebody else has written.</summary>
/// <param name="sent">The entries that the cluster has put there.</param>
/// <param name="contentOf">Returns the content of an entry on the disk, as in <see cref="ListedFile"/>.</param>
/// <param name="entriesOf">Returns the paths of the entries in a directory on the disk.</param>
/// <param name="mounted">The inner paths that services mount to write there.</param>
public sealed class DirectoryPlan(
    IReadOnlyDictionary<string, ListedFile> sent, Func<string, string> contentOf,
    Func<string, IEnumerable<string>> entriesOf, IReadOnlyList<string> mounted)
{
    public const string Directory = "directory";

    private const uint GroupAndOthersWrite = 0x12;

    private static readonly string[] s_journalEndings = ["-wal", ".wal", "-journal", ".journal"];

    // A service can also mount a single file of the directory, and that file has not begun empty.
    private readonly List<string> _beganEmpty =
    [
        .. mounted.Where(path => sent.GetValueOrDefault(path) is null or { Content: Directory })
            .Where(directory => !sent.Keys.Any(name => IsBelow(name, directory))),
    ];

    /// <summary>The sent entries that count as the node's own, as from <see cref="FileSenders.FindKept"/>.</summary>
    public IReadOnlySet<string> Kept { get; init; } = new HashSet<string>();

    /// <summary>The sent entries that follow the versions.</summary>
    public IEnumerable<string> Followed => sent.Keys.Where(name => !Kept.Contains(name));

    /// <summary>Returns an entry that was sent and has another content now. Owners, modes and times do not count,
    /// because many images change them at each start.</summary>
    public string? FindChanged() =>
        Followed.Order(StringComparer.Ordinal).FirstOrDefault(name => contentOf(name) != sent[name].Content)
        ?? FindJournaled();

    /// <summary>Returns an entry that both a container and the edits change. A file with a journal stands for the
    /// whole directory, because the files of a database fit only together.</summary>
    public string? FindConflict(IReadOnlyDictionary<string, ListedFile> edits) =>
        edits.Keys.SelectMany(WithParents).Distinct().Order(StringComparer.Ordinal)
            .FirstOrDefault(name => sent.TryGetValue(name, out var old) && contentOf(name) != old.Content)
        ?? FindJournaled();

    /// <summary>Returns the edits that the disk has already, for example because somebody has copied them.</summary>
    public List<(string Name, ListedFile Next)> FindArrived(IReadOnlyDictionary<string, ListedFile> offered) =>
    [
        .. from old in sent
           where !Kept.Contains(old.Key)
           let next = offered.GetValueOrDefault(old.Key) ?? new ListedFile()
           where next.Content != old.Value.Content && contentOf(old.Key) == next.Content
           select (old.Key, next),
    ];

    /// <summary>Returns the entries to write, with directories before their content. An empty one is removed.</summary>
    /// <param name="offered">The entries of the new version.</param>
    /// <param name="parts">Limits the edits to these inner paths. The empty path is the whole directory.</param>
    public SortedDictionary<string, ListedFile> Edits(
        IReadOnlyDictionary<string, ListedFile> offered, IReadOnlyList<string> parts)
    {
        var edits = new SortedDictionary<string, ListedFile>(StringComparer.Ordinal);
        foreach (var name in Followed.Except(FindKeptDirectories(offered)).Union(offered.Keys, StringComparer.Ordinal))
        {
            var (old, next) = (sent.GetValueOrDefault(name), offered.GetValueOrDefault(name) ?? new ListedFile());
            var leadsToPart = old is null && parts.Any(part => IsBelow(part, name) && !IsSkipped(name));
            if (!(Covers(parts, name) || leadsToPart) || IsAlike(old, next))
                continue;
            // An equal entry of a container stays that container's, so that no later version removes it. A new mode
            // alone is no reason to touch a file that a container has changed.
            if ((contentOf(name) == next.Content) == (old?.Content == next.Content))
                edits[name] = next;
        }
        return edits;
    }

    /// <summary>Returns whether an update of these inner paths may change an entry.</summary>
    public bool Covers(IReadOnlyList<string> parts, string name) =>
        parts.Any(part => part.Length == 0 || DataPaths.IsWithin(name, part)) && !IsSkipped(name);

    /// <summary>Returns whether two modes differ only as those of two checkouts do. Write permissions that somebody has
    /// added on purpose are a matter of <see cref="AccessPlan"/>.</summary>
    public static bool AreAlike(uint mode, uint other) => (mode | GroupAndOthersWrite) == (other | GroupAndOthersWrite);

    /// <summary>Returns the reason why the edits would destroy something, or null if they can be made.</summary>
    public string? FindObstacle(IReadOnlyDictionary<string, ListedFile> edits)
    {
        foreach (var (name, next) in edits)
        {
            if (!sent.TryGetValue(name, out var old) && contentOf(name).Length > 0)
                return $"a container has made its own {name}";
            if (next.Content.Length > 0 && FindDatabaseOf(name) is { } database)
                return $"the journal {name} would damage {database}, which a container has made";
            if (old?.Content == Directory && next.Content is not ("" or Directory) && IsInUse(name))
                return $"a container has files in {name}";
        }
        return null;
    }

    /// <summary>Returns the inner directories that get none of the offered files, because they began empty.</summary>
    public IEnumerable<string> Skipped(IReadOnlyDictionary<string, ListedFile> offered) =>
        _beganEmpty.Where(directory => offered.Keys.Any(name => IsBelow(name, directory)));

    /// <summary>Returns the files and links that the edits delete.</summary>
    public IEnumerable<string> RemovedFiles(IReadOnlyDictionary<string, ListedFile> edits) =>
        edits.Where(edit => edit.Value.Content is "" or Directory).Select(edit => edit.Key)
            .Where(name => sent.GetValueOrDefault(name) is { Content: not Directory });

    public bool IsMounted(string name) => mounted.Contains(name, StringComparer.Ordinal);

    /// <summary>Returns a line for each edit. Hidden files come last, because `.git` would fill a short list.</summary>
    public IEnumerable<string> Describe(IReadOnlyDictionary<string, ListedFile> edits) =>
        from edit in edits
        let old = sent.GetValueOrDefault(edit.Key)
        let isDirectory = (edit.Value.Content.Length > 0 ? edit.Value : old)?.Content == Directory
        orderby edit.Key.StartsWith('.')
        select $"{VerbOf(old, edit.Value)} {edit.Key}{(isDirectory ? "/" : "")}";

    // Git stores no empty directories, so a clone lacks those into which the program is going to write.
    private HashSet<string> FindKeptDirectories(IReadOnlyDictionary<string, ListedFile> offered)
    {
        var filled = sent.Where(entry => entry.Value.Content != Directory).SelectMany(entry => WithParents(entry.Key));
        var empty = sent.Keys.Except(filled).Except(offered.Keys).ToHashSet(StringComparer.Ordinal);
        bool Stays(string name) => empty.Contains(name) || offered.GetValueOrDefault(name)?.Content == Directory;
        return [.. empty.Where(name => WithParents(name).All(Stays))];
    }

    internal static IEnumerable<string> WithParents(string name)
    {
        for (; name.Length > 0; name = name[..Math.Max(0, name.LastIndexOf('/'))])
            yield return name;
    }

    // A database such as SQLite writes into a journal first. Its file has changed then, although the bytes have not.
    private string? FindJournaled() =>
        (from directory in sent.Where(entry => entry.Value.Content == Directory).Select(entry => entry.Key).Append("")
         from added in entriesOf(directory).Where(name => !sent.ContainsKey(name))
         from ending in s_journalEndings
         where added.EndsWith(ending, StringComparison.Ordinal) && IsFollowed(added[..^ending.Length])
         select added[..^ending.Length]).Order(StringComparer.Ordinal).FirstOrDefault();

    private string? FindDatabaseOf(string journal) => s_journalEndings
        .Where(ending => journal.EndsWith(ending, StringComparison.Ordinal))
        .Select(ending => journal[..^ending.Length]).Where(name => name is not ("" or [.., '/']))
        .FirstOrDefault(name => !IsFollowed(name) && contentOf(name) is not ("" or Directory));

    private bool IsFollowed(string name) => sent.ContainsKey(name) && !Kept.Contains(name);

    private bool IsSkipped(string name) => _beganEmpty.Exists(empty => DataPaths.IsWithin(name, empty));

    private static bool IsAlike(ListedFile? old, ListedFile next) =>
        old?.Content == next.Content && AreAlike(old.Mode, next.Mode);

    private static string VerbOf(ListedFile? old, ListedFile next) => (old, next.Content) switch
    {
        (null, _) => "new",
        (_, "") => "removed",
        _ => "changed",
    };

    private static bool IsBelow(string name, string directory) =>
        name.Length > directory.Length && DataPaths.IsWithin(name, directory);

    private bool IsInUse(string directory) => IsMounted(directory) || entriesOf(directory)
        .Any(name => !IsFollowed(name) || (sent[name].Content == Directory && IsInUse(name)));
}

using System.Text;
using Orchestrator.Compose;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.ProjectFiles;

/// <summary>Tells which files of a writable directory Git tracks, and which belong only to this checkout. Without an
/// answer of Git, all belong to the checkout, so no other one removes them.</summary>
internal sealed class TrackedFiles(ProjectPath path)
{
    private static readonly TimeSpan ListingTime = TimeSpan.FromSeconds(30), HistoryTime = TimeSpan.FromSeconds(3);

    private bool IsOfSource => path.InRepository is not null;

    // A new clone in the place of an old one has never had the files that Git ignores.
    private uint Sender => field != FileSenders.Unknown ? field
        : field = IsOfSource ? FileSenders.Git : FileSenders.Of($"{path.Project} {BirthOf(path.Project)}");

    private HashSet<string> Tracked => field ??= [.. AskGit(ListingTime, [], "ls-files", "-z", "--recurse-submodules")];

    public TarEntry Mark(TarEntry entry) =>
        ArchiveListing.WithSender(entry, Tracked.Contains(ArchiveListing.NameOf(entry)) ? FileSenders.Git : Sender);

    /// <summary>Returns the files that commits have removed, the latest first. A node may have got such a file before
    /// it was committed. One that Git ignores now has become data, like uploads that were committed by mistake.
    /// </summary>
    public IEnumerable<string> FindRemoved()
    {
        string[] log = ["log", "-z", "--format=", "--name-only", "--diff-filter=D", "--no-renames", "--relative"];
        var removed = AskGit(HistoryTime, [], [.. log, "--no-show-signature", "--", "."]).Except(Tracked)
            .Take(FileLimits.EntriesMost).ToList();
        // Each name comes back with the file, the line and the pattern of its rule, which are empty if it has none.
        string[] check = ["check-ignore", "-z", "--stdin", "--verbose", "--non-matching"];
        return (removed.Count == 0 ? [] : AskGit(HistoryTime, removed, check)).Chunk(4)
            .Where(rule => rule is [_, _, "" or ['!', ..], _]).Select(rule => rule[^1]["./".Length..]);
    }

    private static string BirthOf(string directory) => !OperatingSystem.IsLinux()
        ? Directory.GetCreationTimeUtc(directory).ToString("O")
        : FileSystem.BirthOf($"{directory}/.")?.ToString("O") ?? Environment.MachineName;

    private string[] AskGit(TimeSpan limit, List<string> input, params string[] arguments)
    {
        if (IsOfSource || !LocalProject.IsInRepository(path.Local))
            return [];
        var git = new OutsideProgram("git", arguments)
        {
            WorkingDirectory = path.Local,
            Input = Encoding.UTF8.GetBytes(string.Concat(input.Select(name => $"./{name}\0"))),
        };
        try
        {
            return git.TryRun(limit).Text.Split('\0')[..^1];
        }
        catch (ProgramException)
        {
            return [];
        }
    }
}

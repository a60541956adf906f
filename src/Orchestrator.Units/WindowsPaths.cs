namespace Orchestrator.Units;

/// <summary>The paths of Windows. The class Path knows them only while it runs there.</summary>
internal sealed class WindowsPaths : PathRules
{
    // PATHEXT also lists kinds of scripts, which only a shell can start.
    private static readonly string[] Startable = [".com", ".exe", ".bat", ".cmd"];

    public override string ListSeparator => ";";

    public override bool IsAbsolute(string path) => HasDrive(path) || IsShare(path);

    public override bool IsInHome(string path) => path is "~" or ['~', '/' or '\\', ..];

    // Docker ignores the HOME that shells such as Git Bash set.
    public override string? FindHome(Func<string, string?> environment) =>
        environment("USERPROFILE") ?? environment("HOME");

    public override string Resolve(string path, string directory)
    {
        var start = IsAbsolute(path) ? path : directory;
        var rootLength = IsShare(start) ? 2 : 1;
        var names = NamesIn(start).Take(rootLength).ToList();
        var steps = IsAbsolute(path) ? NamesIn(path).Skip(rootLength)
            : path is ['/' or '\\', ..] ? NamesIn(path) : NamesIn(directory).Skip(rootLength).Concat(NamesIn(path));
        foreach (var step in steps.Where(step => step != "."))
            if (step != "..")
                names.Add(step);
            else if (names.Count > rootLength)
                names.RemoveAt(names.Count - 1);
        return (IsShare(start) ? @"\\" : "") + string.Join('\\', names) + (names.Count == 1 ? @"\" : "");
    }

    public override bool IsWithin(string path, string directory) =>
        $@"{path}\".StartsWith($@"{directory.TrimEnd('\\')}\", StringComparison.OrdinalIgnoreCase);

    public override string OnNodes(string written, string local) => written.StartsWith('/') ? written
        : "/" + string.Join('/', NamesIn(HasDrive(local) ? char.ToLowerInvariant(local[0]) + local[2..] : local));

    public override IEnumerable<string> PlacesOf(string program, Func<string, string?> environment)
    {
        var listed = SplitList(environment("PATHEXT")?.ToLowerInvariant());
        return from directory in SplitList(environment("PATH"))
               from extension in listed.Length > 0 ? listed.Intersect(Startable) : Startable
               select Path.Combine(directory.Trim('"'), program + extension);
    }

    private static bool IsShare(string path) => path is ['\\', '\\', ..];

    private static string[] NamesIn(string path) => path.Split(['\\', '/'], StringSplitOptions.RemoveEmptyEntries);
}

namespace Orchestrator.Units;

/// <summary>Reads paths as one operating system does, without looking at its disk.</summary>
public abstract class PathRules
{
    /// <summary>Separates the paths in variables such as PATH and COMPOSE_FILE.</summary>
    public abstract string ListSeparator { get; }

    public static bool HasDrive(string path) => path is [var drive, ':', '\\' or '/', ..] && char.IsAsciiLetter(drive);

    /// <summary>Splits SOURCE:TARGET:OPTIONS. A drive stays in its path, but <c>c:/data</c> names a volume.</summary>
    public static string[] SplitMount(string text) => text.Split(':') switch
    {
        [var drive, var path, ['/', ..] target, .. var rest] when HasDrive(text) =>
            [$"{drive}:{path}", target, .. rest],
        var parts => parts,
    };

    /// <summary>Tells the source of a bind mount from the name of a volume.</summary>
    public static bool IsPath(string source) =>
        source is ['/' or '.' or '~', ..] or ['\\', '\\', ..] || HasDrive(source);

    /// <summary>Returns the reason why this system cannot use the source of a bind mount, or null.</summary>
    public string? RefusalOf(string source) => source[0] is '/' or '.' or '~' || IsAbsolute(source) ? null
        : $"\"{source}\" is a path of Windows, which this machine does not run; write a path with ./ or /";

    /// <summary>True if the path names a place on this machine whatever the current directory and drive are.</summary>
    public abstract bool IsAbsolute(string path);

    public abstract bool IsInHome(string path);

    /// <summary>Returns the user's home directory, or null if no variable names it.</summary>
    public abstract string? FindHome(Func<string, string?> environment);

    /// <summary>Returns an absolute path without "." and "..". A relative one begins at the directory.</summary>
    public abstract string Resolve(string path, string directory);

    /// <summary>Like <see cref="Resolve(string, string)"/>, but "~" means the home directory.</summary>
    public string Resolve(string path, string directory, string home) =>
        IsInHome(path) ? Resolve(path[Math.Min(2, path.Length)..].TrimStart('/'), home) : Resolve(path, directory);

    /// <summary>True if a resolved path is the directory, or is below it.</summary>
    public abstract bool IsWithin(string path, string directory);

    /// <summary>Gives a path its form on the nodes, which run Linux.</summary>
    /// <param name="written">The path as the user wrote it.</param>
    /// <param name="local">The resolved path on this machine.</param>
    public abstract string OnNodes(string written, string local);

    /// <summary>Returns the files that may be the program, in the order in which the system tries them.</summary>
    public abstract IEnumerable<string> PlacesOf(string program, Func<string, string?> environment);

    protected string[] SplitList(string? list) =>
        (list ?? "").Split(ListSeparator, StringSplitOptions.RemoveEmptyEntries);
}

namespace Orchestrator.Cli.Migrating;

/// <summary>Handles the paths of Docker hosts and nodes. These run Linux, also if orc runs on Windows.</summary>
/// <param name="IsOnWindows">True if the loader of compose files follows the rules of Windows.</param>
internal sealed record LinuxPaths(bool IsOnWindows)
{
    public static LinuxPaths Here { get; } = new LinuxPaths(OperatingSystem.IsWindows());

    /// <summary>Returns an absolute path without "." and "..".</summary>
    public static string Resolve(string path, string directory)
    {
        var parts = new Stack<string>();
        foreach (var part in (path.StartsWith('/') ? path : $"{directory}/{path}").Split('/'))
            if (part == "..")
                parts.TryPop(out _);
            else if (part is not ("" or "."))
                parts.Push(part);
        return $"/{string.Join('/', parts.Reverse())}";
    }

    public static string ParentOf(string path) => Resolve("..", path);

    /// <summary>Returns a path as it is seen from a directory. A path outside of that stays absolute.</summary>
    public static string Relative(string path, string directory) =>
        $"{directory.TrimEnd('/')}/" is var start && path.StartsWith(start, StringComparison.Ordinal)
            ? path[start.Length..] : path;

    /// <summary>Gives an absolute path a form that the loader takes for absolute.</summary>
    public string ToLoader(string path) => IsOnWindows ? $"C:{path.Replace('/', '\\')}" : path;

    /// <summary>Returns the absolute path of a file for which the loader asks.</summary>
    public string FromLoader(string path, string directory) =>
        Resolve(IsOnWindows ? (path is [_, ':', .. var rest] ? rest : path).Replace('\\', '/') : path, directory);

    /// <summary>Tells whether this machine can keep a file with its name and its right to be executed.</summary>
    public bool CanStore(string name, uint mode) => !IsOnWindows
        || (!((UnixFileMode)mode).HasFlag(UnixFileMode.UserExecute) && !name.Any("\\:*?\"<>|".Contains));
}

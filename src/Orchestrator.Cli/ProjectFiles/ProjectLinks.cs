namespace Orchestrator.Cli.ProjectFiles;

/// <summary>Follows the links of a project, so that none sends a file from elsewhere on this machine.</summary>
internal sealed class ProjectLinks(string project)
{
    private const int LinksMost = 40;

    private readonly string _project = Resolve(project, 0);

    /// <summary>Returns the path without links. It need not exist.</summary>
    /// <exception cref="IOException">The path leads out of the project, or its links form a circle.</exception>
    public string Follow(string path)
    {
        var real = Resolve(path, 0);
        var relative = Path.GetRelativePath(_project, real);
        return Path.IsPathRooted(relative) || relative.Split(Path.DirectorySeparatorChar)[0] == ".."
            ? throw new IOException($"the link {path} leaves the project for {real}") : real;
    }

    private static string Resolve(string path, int links)
    {
        if (links > LinksMost)
            throw new IOException($"the links at {path} form a circle");
        if (Path.GetDirectoryName(path) is not { } parent)
            return path;
        var real = Path.TrimEndingDirectorySeparator(
            Path.GetFullPath(Path.Combine(Resolve(parent, links), Path.GetFileName(path))));
        return new FileInfo(real).LinkTarget is { } target
            ? Resolve(Path.Combine(Path.GetDirectoryName(real)!, target), links + 1) : real;
    }
}

using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Templating;
using Orchestrator.Units;

namespace Orchestrator.Compose.Services;

/// <summary>Makes the sources of bind mounts absolute, and collects those that belong to the project.</summary>
internal sealed class BindSources
{
    public const string Key = "x-orc-send";

    private readonly List<ProjectPath> _sent = [];
    private readonly HashSet<string> _ofNodes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _relative = new(StringComparer.Ordinal);

    /// <param name="keepsStored">An exported file has absolute paths, whose files the cluster has already.</param>
    public IReadOnlyList<ProjectPath> FindSent(bool keepsStored) =>
    [
        .. _sent.Where(p => !_ofNodes.Contains(p.Source) && (!keepsStored || _relative.Contains(p.Source)))
            .DistinctBy(p => p.Source),
    ];

    public void Resolve(Field item, MountSpec mount)
    {
        var (written, origin) = (mount.Source, item.Node.At.Origin!);
        var (paths, project, local) = (origin.Paths, origin.FullPathOf("."), origin.FullPathOf(written));
        mount.Source = origin.NodePathOf(written);
        item.Report.Notes.NotePath(written, mount.Source, paths);
        if (paths.IsInHome(written) && paths.FindHome(item.Lookup) is null)
            item.Report.NoteMissing(item.Node.At, $"{item.Path}: there is no home directory for ~", "HOME");
        var source = DataPaths.Of(mount);
        if (source is not null && !written.StartsWith('/') && !paths.IsAbsolute(written))
            _relative.Add(source);
        var isOfProject = paths.IsAbsolute(written) ? !IsRoot(paths, project) && paths.IsWithin(local, project)
            : written is not ['~' or '/', ..];
        if (item.IsMapping && item.Entries().Any(e => e.Key == Key && e.Flag() == false))
            _ofNodes.Add(source ?? "");
        else if (source is not null && isOfProject && mount.Propagation.Length == 0 && !TextTemplate.IsTemplate(source))
            _sent.Add(new(source, Path.TrimEndingDirectorySeparator(local), Containing(paths, project, local),
                $"{item.Node.At.Origin!.File}:{item.Node.At.Line}: {item.Path}"));
        else if (!written.StartsWith('/'))
            item.Report.Warn(item.Node.At, item.Path,
                $"uses the path {mount.Source} of the node; files of this machine are not copied there");
    }

    private static bool IsRoot(PathRules paths, string directory) => paths.Resolve("..", directory) == directory;

    private static string Containing(PathRules paths, string directory, string path) =>
        paths.IsWithin(path, directory) || IsRoot(paths, directory) ? directory
            : Containing(paths, paths.Resolve("..", directory), path);
}

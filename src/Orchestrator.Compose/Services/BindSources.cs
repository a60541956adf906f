using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Values;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Templating;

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
        var (written, project) = (mount.Source, Path.GetFullPath(item.PathOf(".")));
        var local = Path.GetFullPath(item.PathOf(written));
        mount.Source = NodePaths.Of(written, local);
        item.Report.Notes.NotePath(written, mount.Source);
        if (written is "~" or ['~', '/', ..] && (item.Lookup("HOME") ?? item.Lookup("USERPROFILE")) is null)
            item.Report.NoteMissing(item.Node.At, $"{item.Path}: there is no home directory for ~", "HOME");
        var source = DataPaths.Of(mount);
        if (source is not null && !written.StartsWith('/'))
            _relative.Add(source);
        var isOfProject = written.StartsWith('/') ? project != "/" && DataPaths.IsWithin(local, project)
            : !written.StartsWith('~');
        if (item.IsMapping && item.Entries().Any(e => e.Key == Key && e.Flag() == false))
            _ofNodes.Add(source ?? "");
        else if (source is not null && isOfProject && mount.Propagation.Length == 0 && !TextTemplate.IsTemplate(source))
            _sent.Add(new(source, Path.TrimEndingDirectorySeparator(local), Containing(project, local),
                $"{item.Node.At.Origin!.File}:{item.Node.At.Line}: {item.Path}"));
        else if (!written.StartsWith('/'))
            item.Report.Warn(item.Node.At, item.Path,
                $"uses the path {mount.Source} of the node; files of this machine are not copied there");
    }

    private static string Containing(string directory, string path) =>
        Path.GetRelativePath(directory, path).Split(Path.DirectorySeparatorChar)[0] == ".."
            ? Containing(Path.GetDirectoryName(directory)!, path) : directory;
}

using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Texts;

/// <summary>Tells the author of a text what it lacks, and which of its parts have no effect.</summary>
public sealed class TextReview(TextProject project)
{
    private const string MountsNothing = "the project has no such file, so a directory is mounted in its place";

    public IEnumerable<Diagnostic> Errors => project.Loaded.Errors.Concat(FindOwnErrors()).Select(WithoutDirectory);

    public IEnumerable<Diagnostic> Warnings => project.Loaded.Warnings
        .Select(warning => warning with { File = Shorten(warning.File) })
        .Concat(project.Loaded.Spec is null ? [] : [.. FindUnusedVariables(), .. FindUnusedFiles(), .. OfMounts()]);

    public IEnumerable<string> MissingVariables =>
        project.Loaded.Missing.Where(input => !input.IsFile).Select(input => input.Name);

    /// <summary>The loader also looks for optional files. So a file counts only if an error names it.</summary>
    public IEnumerable<string> MissingFiles => project.Opened.Distinct()
        .Where(path => !project.Has(path) && project.Loaded.Errors.Any(error => Names(error, path)))
        .Concat(UnfilledMounts().Select(mounted => mounted.Local))
        .Select(project.NameOf).Where(TextLimits.IsName).Distinct();

    private static bool Names(Diagnostic error, string path) =>
        $"/{error}".Contains($"/{Path.GetFileName(path)}", StringComparison.Ordinal);

    private IEnumerable<Diagnostic> FindOwnErrors()
    {
        if (project.Loaded is not { Spec: { } spec, Document: { } document })
            return [];
        var stack = project.Sent.Stack;
        return spec.Name == stack ? HiddenSecrets.FindMisuses(project)
            : [document.Locate("name", $"stack is '{stack}', but compose files need it as '{spec.Name}'")];
    }

    private IEnumerable<Diagnostic> FindUnusedVariables()
    {
        var path = project.PathOf(TextProject.Variables);
        var isReadAsFile = project.Opened.Count(path.Equals) > 1 || project.Mounted.Any(file => file.Key == path);
        var text = isReadAsFile ? "" : project.Sent.Files.GetValueOrDefault(TextProject.Variables, "");
        return from name in TextProject.VariablesIn(text).Keys
               where !project.Loaded.Notes.UsedVariables.Contains(name)
               select new Diagnostic(
                   TextProject.Variables, 0, 0, name, $"has no effect, because no line uses ${{{name}}}");
    }

    private IEnumerable<Diagnostic> FindUnusedFiles() => project.Sent.Files.Keys
        .ExceptBy(project.Opened.Concat(project.Mounted.Select(file => file.Key)), project.PathOf)
        .Select(name => new Diagnostic(name, 0, 0, "", "has no effect, because no line reads or mounts this file"));

    private IEnumerable<Diagnostic> OfMounts() =>
    [
        .. UnfilledMounts().Select(mounted => new Diagnostic(project.NameOf(mounted.Local), 0, 0, "", MountsNothing)),
        .. from mounted in project.Loaded.ProjectPaths
           where !DataPaths.IsWithin(mounted.Local, project.Directory)
           select new Diagnostic(
               mounted.Place, 0, 0, "", $"uses the path {mounted.Source} of the node, outside the stack's directory"),
    ];

    // Only its name tells whether a missing path is meant as a file.
    private IEnumerable<ProjectPath> UnfilledMounts() =>
        from mounted in project.Loaded.ProjectPaths
        where project.FilesAt(mounted).Count == 0 && !project.Borrows(mounted)
        let name = Path.GetFileName(project.NameOf(mounted.Local))
        where Path.GetExtension(name.TrimStart('.')) is not ("" or ".d") || name is "Caddyfile" or TextProject.Variables
        select mounted;

    private Diagnostic WithoutDirectory(Diagnostic error) =>
        error with { File = Shorten(error.File), Message = Shorten(error.Message) };

    private string Shorten(string text) => text.Replace($"{project.Directory}/./", "", StringComparison.Ordinal)
        .Replace($"{project.Directory}/", "", StringComparison.Ordinal);
}

using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Loading;

/// <summary>Lets the relative paths of a project begin at the home of its stack. Its files are still read from the
/// directory of the compose file.</summary>
public static class ProjectHome
{
    public static ComposeResult Move(ComposeResult project, StackHome known)
    {
        var mounts = HomePaths.MountsOf(project.Spec?.Services ?? [])
            .Where(mount => project.RelativePaths.Contains(mount.Source)).ToList();
        if (mounts.Count == 0)
            return project;
        var home = HomePaths.Choose(known, project.Spec!.Name, project.Directory, mounts);
        var repository = new RepositoryMounts(project, known, home, mounts);
        var moved = (from source in mounts.Select(mount => mount.Source).Distinct()
                     let path = repository.PlaceOf(source)
                     where path is not null
                     select (source, path)).ToDictionary(StringComparer.Ordinal);
        return project with
        {
            Spec = moved.All(path => path.Key == path.Value) ? project.Spec : Move(project.Spec!, moved),
            ProjectPaths =
                [.. repository.FindSent().Select(p => p with { Source = moved.GetValueOrDefault(p.Source, p.Source) })
                    .DistinctBy(p => p.Source)],
            Warnings = [.. project.Warnings.Select(warning => Move(warning, moved))],
            Facts = new ProjectFacts(project.Facts) { Home = home },
        };
    }

    private static StackSpec Move(StackSpec original, Dictionary<string, string> moved)
    {
        var spec = original.Clone();
        var mounts = spec.Services.SelectMany(service => service.Container.Mounts).ToList();
        foreach (var mount in mounts.Where(mount => mount.Type == MountType.Bind))
            mount.Source = moved.GetValueOrDefault(DataPaths.Normalize(mount.Source), mount.Source);
        foreach (var options in mounts.Select(m => m.DriverOptions).Concat(spec.Volumes.Select(v => v.DriverOptions)))
            if (options.TryGetValue("device", out var device))
                options["device"] = moved.GetValueOrDefault(DataPaths.Normalize(device), device);
        return spec;
    }

    private static Diagnostic Move(Diagnostic warning, Dictionary<string, string> moved) => warning with
    {
        Message = moved.Aggregate(
            warning.Message,
            (text, path) => text.Replace($" {path.Key} ", $" {path.Value} ", StringComparison.Ordinal)),
    };
}

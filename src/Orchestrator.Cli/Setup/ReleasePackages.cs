using Orchestrator.Cli.Packages;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Cli.Setup;

/// <summary>
/// Finds the files that a new machine installs. The working directory is not searched, because its files would run as
/// root on the machine.
/// </summary>
/// <param name="settings">The places of this program.</param>
/// <param name="named">The directory that the user has named, or null.</param>
/// <param name="version">The release that the machine should get.</param>
/// <param name="progress">Receives a line for each download.</param>
internal sealed class ReleasePackages(ReleaseSettings settings, string? named, string version, TextWriter progress)
{
    public string Version => version;

    private string Remembered => Path.Combine(settings.Cache, "packages");

    private PackageDirectory Beside =>
        new PackageDirectory(Path.GetFullPath(Path.Combine(settings.Programs, "..", "packages")));

    /// <summary>
    /// Prefers the wanted release on this machine, and then that at the address of the releases. Another release is
    /// taken only if there is no address, or if the user has named its directory.
    /// </summary>
    /// <param name="architecture">The machine's architecture.</param>
    /// <param name="kinds">The kinds that the machine can install, beginning with the best one.</param>
    /// <param name="cancellation">Ends a download.</param>
    public async Task<(PackageSet Set, IReadOnlyList<string> Files)> FindAsync(
        string architecture, IReadOnlyList<PackageKind> kinds, CancellationToken cancellation)
    {
        var choices = kinds.Select(kind => new PackageSet(kind, architecture, version)).ToList();
        var places = PlacesFor(architecture);
        foreach (var place in places)
            if (choices.Find(place.Has) is { } set)
                return (set, place.FilesOf(set));
        if (named is null && settings.FindSite(null, progress) is { } site)
            return await site.FetchAsync(choices, cancellation);
        foreach (var place in places)
            if (FindOtherRelease(place, architecture, kinds) is { } set)
                return (set, place.FilesOf(set));
        var expected = string.Join(", or ", choices);
        throw new RefusedException(
            named is not null ? $"--packages {named}: the machine has {architecture}, so it needs {expected}"
                : $"the machine needs {expected}\nname the directory that has these files with --packages\n"
                    + $"or {ReleaseSettings.Advice}",
            ExitCode.Usage);
    }

    /// <summary>Keeps a copy of the named release, so that the next machine needs no <c>--packages</c>.</summary>
    public void Remember(PackageSet used)
    {
        var source = named is null ? Beside : new PackageDirectory(named);
        foreach (var architecture in source.Has(used) ? ProgramArchitecture.All : [])
        {
            var sets = Enum.GetValues<PackageKind>().Select(kind => new PackageSet(kind, architecture, used.Version));
            if (sets.Where(source.Has).SelectMany(source.FilesOf).ToList() is { Count: > 0 } files)
                Copy(files, Path.Combine(Remembered, Release.Version, architecture));
        }
    }

    // Each release of orc remembers files under its own version.
    private List<PackageDirectory> PlacesFor(string architecture) => named is not null
        ? [new PackageDirectory(Path.GetFullPath(named))]
        : [.. new[]
        {
            Beside, settings.Installed, new PackageDirectory(Path.Combine(Remembered, Release.Version, architecture)),
            new PackageDirectory(Path.Combine(Remembered, version, architecture)),
        }.OfType<PackageDirectory>()];

    private PackageSet? FindOtherRelease(PackageDirectory place, string architecture, IEnumerable<PackageKind> kinds)
    {
        var sets = kinds.SelectMany(kind => place.List(kind, architecture)).DistinctBy(set => set.Version).ToList();
        if (sets.Count < 2)
            return sets.FirstOrDefault();
        return sets.Find(set => set.Version == Release.Version) ?? throw new RefusedException(
            $"{place.Path} has several releases for {architecture}, but not {version}; remove all but one",
            ExitCode.Usage);
    }

    private static void Copy(List<string> files, string directory)
    {
        var unfinished = $"{directory}.{Environment.ProcessId}";
        try
        {
            Directory.CreateDirectory(unfinished);
            try
            {
                foreach (var file in files)
                    File.Copy(file, Path.Combine(unfinished, Path.GetFileName(file)), overwrite: true);
                Remove(directory);
                Directory.Move(unfinished, directory);
            }
            finally
            {
                Remove(unfinished);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next command then asks for --packages.
        }
    }

    private static void Remove(string directory)
    {
        if (Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
    }
}

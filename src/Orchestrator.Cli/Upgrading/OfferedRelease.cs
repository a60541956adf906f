using Orchestrator.Cli.Packages;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Cli.Upgrading;

/// <summary>
/// Finds the release for an <c>orc upgrade</c> without archives. It comes from the address of the releases. Without
/// one, it comes from the packages that were installed with this program, which are as trusted as the program.
/// </summary>
internal sealed class OfferedRelease
{
    private readonly ReleaseSite? _site;
    private readonly PackageDirectory? _installed;

    public OfferedRelease(ReleaseSettings settings, ReleaseKey? key, TextWriter progress)
    {
        (_site, _installed) = (settings.FindSite(key, progress), settings.Installed);
        if (_site is null && !InstalledVersions.Any())
            throw new RefusedException(
                "orc knows no address of the releases, so it needs their archives; name them, as in "
                + $"`orc upgrade out/packages --key release.pub`\nor {ReleaseSettings.Advice}",
                ExitCode.Usage);
    }

    /// <summary>True if a version stands for one set of programs. Two builds from source can share a version.</summary>
    public bool IsPublished => _site is not null;

    public string Place => _site?.Address.ToString() ?? _installed!.Path;

    private IEnumerable<string> InstalledVersions =>
        from architecture in ProgramArchitecture.All
        from set in _installed?.List(PackageKind.Archive, architecture) ?? []
        where ReleaseVersion.IsValid(set.Version)
        select set.Version;

    /// <summary>Returns the latest version. An outdated or forged answer must not take a machine back.</summary>
    public async Task<string> FindLatestAsync(IEnumerable<UpgradeMachine> machines, CancellationToken cancellation)
    {
        var latest = _site is null
            ? InstalledVersions.Max(ReleaseVersion.Order)!
            : await _site.ReadLatestAsync(cancellation);
        foreach (var machine in machines)
            if (machine.FindNewerThan(latest) is { } newer)
                throw new RefusedException(
                    $"the latest release at {Place} is {latest}, but {machine.Hostname} runs {Text.OneLine(newer)}; "
                    + $"nothing was upgraded. To go back, run `orc upgrade --to {latest}`");
        return latest;
    }

    /// <summary>Returns the archives for all machines, including those that are down.</summary>
    public async Task<IReadOnlyList<ReleaseFile>> FetchAsync(
        string version, FoundMachines found, CancellationToken cancellation)
    {
        var architectures = found.Machines.Select(machine => machine.Architecture)
            .Union(found.Absent.Select(UpgradeObstacles.ArchitectureOf));
        var files = new List<ReleaseFile>();
        foreach (var architecture in architectures)
        {
            var path = await FetchAsync(new PackageSet(PackageKind.Archive, architecture, version), cancellation);
            files.Add(await ReleaseFile.ReadAsync(path, cancellation));
        }
        return files;
    }

    private async Task<string> FetchAsync(PackageSet set, CancellationToken cancellation)
    {
        if (_site is not null)
            return (await _site.FetchAsync([set], cancellation)).Files[0];
        return _installed!.Has(set) ? _installed.FilesOf(set)[0] : throw new RefusedException(
            $"{Place} has no {set}, which the cluster needs; name the archives of all architectures");
    }
}

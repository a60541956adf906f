using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Packages;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Cli.Upgrading;

/// <summary>Implements <c>orc upgrade</c>, which installs a release on all machines of the cluster.</summary>
internal sealed class UpgradeCommand(Func<ReleaseSettings> settings)
{
    private readonly Argument<string[]> _archives = new("ARCHIVE")
    {
        Description = "orchestrator-VERSION-linux-ARCH.tar.gz for each architecture, or their directory "
            + "[downloaded from the address of the releases]",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<string?> _version = Flag.Parsed<string?>(
        "--to", "VERSION", "release to download, which may be an older one [the latest]",
        text => ReleaseVersion.IsValid(text) ? text : throw new FormatException("expected a version such as 0.7.0"));
    private readonly Option<bool> _check =
        Flag.Switch("--check", "only check whether the upgrade is possible, and show its order");
    private readonly Option<string?> _key = Flag.Text(
        "--key", "FILE",
        $"public key of the releases, in PEM; ARCHIVE.sig must have the signature [${ReleaseSettings.KeyVariable}, "
        + "else the key that came with orc]");
    private readonly Option<string[]> _digests =
        Flag.Many("--sha256", "DIGEST", "SHA-256 of an archive, if it has no signature; once for each archive");
    private readonly Option<TimeSpan> _timeout = OptionParsing.Duration(
        "--timeout", TimeSpan.FromMinutes(2), "time in which each machine must prove itself [2m]");

    public static Command Create(Shell shell) => new UpgradeCommand(ReleaseSettings.OfProcess).CreateIn(shell);

    internal Command CreateIn(Shell shell) => shell.On(
        new Command(
            "upgrade", "Install a release on all machines, one after the other, and go back if it does not work")
        {
            _archives, _version, _check, _key, _digests, _timeout,
        },
        (session, parse, cancellation) => parse.GetValue(_archives) is { Length: > 0 } paths
            ? InstallNamedAsync(session, parse, paths, cancellation)
            : InstallOfferedAsync(session, parse, cancellation));

    private async Task<int> InstallNamedAsync(
        Session session, ParseResult parse, string[] paths, CancellationToken cancellation)
    {
        if (parse.GetValue(_version) is not null)
            throw new RefusedException("--to chooses a download, so it cannot be used with archives", ExitCode.Usage);
        var files = await ReleaseArchives.ReadAsync(paths, cancellation);
        var (key, digests) = (NamedKey(parse), parse.GetValue(_digests) ?? []);
        if (digests.Length == 0 && files.All(file => File.Exists(file.Signature)))
            key ??= settings().FindKey();
        foreach (var file in files)
            file.Verify(key, digests);
        return await InstallAsync(session, parse, files, null, cancellation);
    }

    private async Task<int> InstallOfferedAsync(Session session, ParseResult parse, CancellationToken cancellation)
    {
        var named = parse.GetValue(_version);
        if (ReleaseWindow.IsTooOld(named))
            throw new RefusedException(
                $"--to {named}: release {ReleaseWindow.Own} works with none before {ReleaseWindow.Oldest}; to go back "
                + "further, restore a backup from before the upgrade");
        var progress = ClusterUpgrade.ProgressOf(session);
        var offered = new OfferedRelease(settings(), NamedKey(parse), progress);
        var found = await FoundMachines.FindAsync(session, new UpgradeCalls(session), cancellation);
        var version = named ?? await offered.FindLatestAsync(found.Machines, cancellation);
        progress.WriteLine(named is null
            ? $"the latest release at {offered.Place} is {version}" : $"release {version} comes from {offered.Place}");
        if (named is null && offered.IsPublished && found.AllRun(version))
        {
            session.Warn(found.Warnings);
            var needless = PreparedUpgrade.Needless(found.Machines, version);
            return await InstallAsync(session, parse, [], needless, cancellation);
        }
        var files = await offered.FetchAsync(version, found, cancellation);
        if (parse.GetValue(_digests) is { Length: > 0 } digests)
            foreach (var file in files)
                file.Verify(null, digests);
        return await InstallAsync(session, parse, files, null, cancellation);
    }

    private async Task<int> InstallAsync(
        Session session, ParseResult parse, IEnumerable<ReleaseFile> files, PreparedUpgrade? prepared,
        CancellationToken cancellation)
    {
        var upgrade = new ClusterUpgrade(session, new ReleaseArchives(files), parse.GetValue(_timeout));
        prepared ??= await upgrade.PrepareAsync(cancellation);
        return parse.GetValue(_check) ? upgrade.Show(prepared) : await upgrade.RunAsync(prepared, cancellation);
    }

    private ReleaseKey? NamedKey(ParseResult parse) => parse.GetValue(_key) is { } path ? ReleaseKey.Read(path) : null;
}

using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Packages;

namespace Orchestrator.Cli.Upgrading;

/// <summary>Implements <c>orc upgrade</c>, which installs a release on all machines of the cluster.</summary>
internal sealed class UpgradeCommand
{
    private readonly Argument<string[]> _archives = new("ARCHIVE")
    {
        Description = "orchestrator-VERSION-linux-ARCH.tar.gz for each architecture, or their directory",
        Arity = ArgumentArity.OneOrMore,
    };
    private readonly Option<bool> _check =
        Flag.Switch("--check", "only check whether the upgrade is possible, and show its order");
    private readonly Option<string?> _key =
        Flag.Text("--key", "FILE", "public key of the releases, in PEM; ARCHIVE.sig must have the signature");
    private readonly Option<string[]> _digests =
        Flag.Many("--sha256", "DIGEST", "SHA-256 of an archive, if it has no signature; once for each archive");
    private readonly Option<TimeSpan> _timeout = OptionParsing.Duration(
        "--timeout", TimeSpan.FromMinutes(2), "time in which each machine must prove itself [2m]");

    public static Command Create(Shell shell)
    {
        var upgrade = new UpgradeCommand();
        var command = new Command(
            "upgrade", "Install a release on all machines, one after the other, and go back if it does not work")
        {
            upgrade._archives, upgrade._check, upgrade._key, upgrade._digests, upgrade._timeout,
        };
        return shell.On(command, upgrade.RunAsync);
    }

    private async Task<int> RunAsync(Session session, ParseResult parse, CancellationToken cancellation)
    {
        var files = await ReleaseArchives.ReadAsync(parse.GetRequiredValue(_archives), cancellation);
        var key = parse.GetValue(_key) is { } path ? ReleaseKey.Read(path) : null;
        foreach (var file in files)
            file.Verify(key, parse.GetValue(_digests) ?? []);
        var upgrade = new ClusterUpgrade(session, new ReleaseArchives(files), parse.GetValue(_timeout));
        return await (parse.GetValue(_check) ? upgrade.CheckAsync(cancellation) : upgrade.RunAsync(cancellation));
    }
}

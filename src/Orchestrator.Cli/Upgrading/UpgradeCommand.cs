using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;

namespace Orchestrator.Cli.Upgrading;

/// <summary>Implements <c>orc upgrade</c>, which installs a release on all machines of the cluster.</summary>
internal static class UpgradeCommand
{
    public static Command Create(Shell shell)
    {
        var archive = new Argument<string>("ARCHIVE")
        {
            Description = "the release: orchestrator-VERSION-linux-amd64.tar.gz",
        };
        var check = Flag.Switch("--check", "only check whether the upgrade is possible, and show its order");
        var key = Flag.Text("--key", "FILE", "public key of the releases, in PEM; ARCHIVE.sig must have the signature");
        var digest = Flag.Text("--sha256", "DIGEST", "SHA-256 of the archive, if it has no signature");
        var timeout = OptionParsing.Duration(
            "--timeout", TimeSpan.FromMinutes(2), "time in which each machine must prove itself [2m]");
        var command = new Command(
            "upgrade", "Install a release on all machines, one after the other, and go back if it does not work")
        {
            archive, check, key, digest, timeout,
        };
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var release = await ReleaseFile.ReadAsync(parse.GetRequiredValue(archive), cancellation);
            release.Verify(parse.GetValue(key), parse.GetValue(digest));
            var upgrade = new ClusterUpgrade(session, release, parse.GetValue(timeout));
            return await (parse.GetValue(check) ? upgrade.CheckAsync(cancellation) : upgrade.RunAsync(cancellation));
        });
    }
}

using Orchestrator.Model.Upgrading;

namespace Orchestrator.Cli.Packages;

/// <summary>The files of a release that one machine installs together.</summary>
internal sealed record PackageSet(PackageKind Kind, string Architecture, string Version)
{
    public IReadOnlyList<string> Names => Kind switch
    {
        PackageKind.Debian =>
            [$"orchestrator_{Version}_{Architecture}.deb", $"orchestrator-cli_{Version}_{Architecture}.deb"],
        PackageKind.Rpm =>
            [$"orchestrator-{Version}-1.{Processor}.rpm", $"orchestrator-cli-{Version}-1.{Processor}.rpm"],
        _ => [$"orchestrator-{Version}-linux-{Architecture}.tar.gz"],
    };

    private string Processor => Architecture == ProgramArchitecture.Arm64 ? "aarch64" : "x86_64";

    public override string ToString() => string.Join(" and ", Names);
}

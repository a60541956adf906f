namespace Orchestrator.Cli.Packages;

/// <summary>The ways in which a machine can install a release.</summary>
internal enum PackageKind
{
    Debian,
    Rpm,
    Archive,
}

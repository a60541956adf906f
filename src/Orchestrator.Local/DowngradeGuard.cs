using Orchestrator.Model;

namespace Orchestrator.Local;

/// <summary>Reads stored containers of releases 0.4.0 to 0.7.0. These gave an isolated container an unknown capability,
/// so that an agent of 0.3.0 would not start it.</summary>
internal static class DowngradeGuard
{
    private const string Capability = "ISOLATION_NEEDS_A_NEWER_AGENT";

    public static T Remove<T>(T stored, Func<T, ContainerSpec?> specOf)
    {
        specOf(stored)?.CapAdd.Remove(Capability);
        return stored;
    }
}
